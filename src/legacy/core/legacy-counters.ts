// The event counters of the legacy protocol. Rejected input is counted separately, by `LegacyDriver`.

/** Counts of legacy protocol events since the peer started. */
export class LegacyCounters {
  /** Exchanges that this peer began. */
  exchangesStarted = 0;
  /** Exchanges that this peer began and that were answered. */
  exchangesAnswered = 0;
  /** Exchanges that this peer began and that failed or timed out. */
  exchangesFailed = 0;
  /** Pings sent to check a peer, mostly after its exchange failed. */
  pingsStarted = 0;
  /** Pings that this peer sent and that were answered. */
  pingsAnswered = 0;
  /** Pings that this peer sent and that failed or timed out. */
  pingsFailed = 0;
  /** Exchanges that other peers began and this peer answered. */
  exchangesServed = 0;
  /** Well-formed records received. */
  recordsReceived = 0;
  /** Dials to new addresses, to dead members, and to live members whose relayed record had to be verified. */
  dialsStarted = 0;
  /** Times that this peer raised its version to refute a record about itself. */
  refutations = 0;
}
