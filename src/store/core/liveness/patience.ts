// The interface through which a store's timeouts use the overload detection and pings of its peer.

/** Adapts how long a peer waits for other members. It is shared by all stores of the peer. */
export interface Patience {
  /**
   * The factor by which the timeouts for unresponsive members are lengthened while the cluster is overloaded. It is 1
   * otherwise.
   */
  factorAt(now: number): number;
  /** Reports a timer tick. A late tick shows that this process itself is slow. */
  onTick(dueAtMs: number, now: number): void;
  /** Reports a call, whose holder is pinged if the answer is late. */
  onCall(now: number): void;
  /** Starts pinging a member, to measure the delay of its answers. */
  watch(address: string, now: number): void;
}
