// The counters of the native core.

/** Counts since the peer started. */
export class NodeCounters {
  /** Exchanges that this peer began over links. */
  probesSent = 0;
  /** Probes, including those of exchanges, that were answered in time. */
  probesTimely = 0;
  /** Probes that were not answered in time. */
  probesLate = 0;
  /** Probes of others that this peer answered. */
  probesServed = 0;
  /** Exchanges in which the two lists were not the same. */
  differencesFound = 0;
  /** Whole lists sent because the difference was too large for a sketch. */
  wholeListsSent = 0;
  /** Rumors that came in. */
  rumorsReceived = 0;
  /** Received rumors that were new. */
  rumorsNew = 0;
  /** Rumors sent, counted once per link. */
  rumorsSent = 0;
  /** Links that this peer opened. */
  linksOpened = 0;
  /** Members that this peer began to suspect. */
  suspicions = 0;
  /** Suspicions that were cleared. */
  suspicionsCleared = 0;
  /** Suspicions that ended with a declaration. */
  failuresDeclared = 0;
  /** Indirect probes that this peer ran for others. */
  indirectProbesServed = 0;
  /** Stalls of this process or its machine. */
  stalls = 0;
  /** Links with a peer of another cluster, which were refused. */
  otherClustersMet = 0;
  /** Times that this peer refuted a declaration about itself. */
  nativeRefutations = 0;
}
