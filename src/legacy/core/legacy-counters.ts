// The counters of the legacy core. Its driver counts rejected input.

/** Counts since the peer started. */
export class LegacyCounters {
  /** Exchanges that this peer began. */
  exchangesStarted = 0;
  /** Of these, those that were answered. */
  exchangesAnswered = 0;
  /** Of these, those that failed or were not answered in time. */
  exchangesFailed = 0;
  /** Pings sent to check a peer, mostly after its exchange failed. */
  pingsStarted = 0;
  /** Of these, those that were answered. */
  pingsAnswered = 0;
  /** Of these, those that failed or were not answered in time. */
  pingsFailed = 0;
  /** Exchanges that others began and this peer answered. */
  exchangesServed = 0;
  /** Well-formed records received. */
  recordsReceived = 0;
  /** Dials to new addresses, to dead members, and to members that need a check. */
  dialsStarted = 0;
  /** Times that this peer raised its version to refute a record about itself. */
  refutations = 0;
}
