// The event counters of the legacy protocol. Rejected input is counted separately, by `LegacyDriver`.

/** Counts of legacy protocol events since the peer started. */
export class LegacyCounters {
  /** The number of anti-entropy exchanges that this peer started. */
  exchangesStarted = 0;
  /** The number of anti-entropy exchanges that this peer started and that were answered. */
  exchangesAnswered = 0;
  /** The number of anti-entropy exchanges that this peer started and that failed or timed out. */
  exchangesFailed = 0;
  /**
   * The number of pings sent to check whether a peer is alive, mostly after an anti-entropy exchange with that peer
   * failed.
   */
  pingsStarted = 0;
  /** Pings that this peer sent and that were answered. */
  pingsAnswered = 0;
  /** Pings that this peer sent and that failed or timed out. */
  pingsFailed = 0;
  /** The number of anti-entropy exchanges that other peers started and this peer answered. */
  exchangesServed = 0;
  /** Well-formed records received. */
  recordsReceived = 0;
  /**
   * The number of dials started. The peer dials newly reported addresses, dead members, and live members whose relayed
   * record it must verify.
   */
  dialsStarted = 0;
  /** Times that this peer raised its version to refute a record about itself. */
  refutations = 0;
}
