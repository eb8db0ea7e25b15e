// Tells whether an agent's calls spend their time on the network or in queues, as they do when a CPU is saturated.
//
// Sending a connection's next lane early hides the network's delay. In a saturated cluster it only makes the calls
// smaller and more, and so lowers the throughput.

/** The weight of the latest call in the mean. */
const WEIGHT = 0.05;

export class CallTimes {
  /** The shortest time of a call of each kind, which is that of the network. */
  readonly #shortestMs = { read: Infinity, write: Infinity };
  #meanExcessMs = 0;

  /** Whether calls have lately waited for longer than the network takes. */
  get areQueueing(): boolean {
    const { read, write } = this.#shortestMs;
    return this.#meanExcessMs > (write === Infinity ? read : write);
  }

  add(kind: "read" | "write", ms: number): void {
    this.#shortestMs[kind] = Math.min(this.#shortestMs[kind], ms);
    this.#meanExcessMs += WEIGHT * (ms - this.#shortestMs[kind] - this.#meanExcessMs);
  }
}
