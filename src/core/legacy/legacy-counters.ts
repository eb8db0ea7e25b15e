// The counters of the legacy core. Its driver counts rejected input.

/** Counts since the peer started. */
export class CoreCounters {
  /** Exchanges that this peer began. */
  exchangesStarted = 0;
  /** Of these, those that were answered. */
  exchangesAnswered = 0;
  /** Of these, those that failed or were not answered in time. */
  exchangesFailed = 0;
  /** Pings by which this peer judged one whose exchange failed. */
  pingsStarted = 0;
  /** Of these, those that were answered. */
  pingsAnswered = 0;
  /** Of these, those that failed or were not answered in time. */
  pingsFailed = 0;
  /** Exchanges that others began and this peer answered. */
  exchangesServed = 0;
  /** Records that others sent and that were well-formed. */
  recordsReceived = 0;
  /** Dials to addresses heard of, dead, or to be checked. */
  dialsStarted = 0;
  /** Times that this peer raised its version above what was said of it. */
  refutations = 0;
}
