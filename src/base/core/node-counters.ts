// The event counters of the native membership protocol: probes, exchanges, rumors and suspicions.

/** Counts of membership protocol events since the peer started. */
export class NodeCounters {
  /** Probes that this peer sent over its links, including the probes that start an anti-entropy exchange. */
  probesSent = 0;
  /** Probes that were answered in time, including the probes that start an anti-entropy exchange. */
  probesTimely = 0;
  /** Probes that were not answered in time. */
  probesLate = 0;
  /** Probes from other members that this peer answered. */
  probesServed = 0;
  /** Anti-entropy exchanges that found a difference between the two member lists. */
  differencesFound = 0;
  /**
   * The number of times that this peer sent its complete member list. It does so when its list and a neighbour's differ
   * too much to be reconciled with a sketch (a compact encoding of their difference).
   */
  wholeListsSent = 0;
  /** Rumors that this peer received. */
  rumorsReceived = 0;
  /** Received rumors that contained new information. */
  rumorsNew = 0;
  /** Rumors sent, counted once per link. */
  rumorsSent = 0;
  /** Links that this peer tried to open, including failed attempts. */
  linksOpened = 0;
  /** Members that this peer began to suspect. */
  suspicions = 0;
  /** Suspicions that were cleared. */
  suspicionsCleared = 0;
  /** Suspicions that ended with this peer declaring the member failed. */
  failuresDeclared = 0;
  /** Indirect probes that this peer ran on behalf of other members. */
  indirectProbesServed = 0;
  /** Stalls of this process or its machine. */
  stalls = 0;
  /** Links that were refused because the other peer belongs to a different cluster. */
  otherClustersMet = 0;
  /** The number of times that this peer refuted a report that it had failed. */
  nativeRefutations = 0;
}
