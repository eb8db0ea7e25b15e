// The counters of the native core.

/** Counts since the peer started. */
export class NodeCounters {
  /** Exchanges that this peer began over links. */
  probesSent = 0;
  /** Of these and of other probes, those answered in time. */
  probesTimely = 0;
  /** Those that were not. */
  probesLate = 0;
  /** Probes of others that this peer answered. */
  probesServed = 0;
  /** Exchanges in which the two lists were not the same. */
  differencesFound = 0;
  /** Differences too large for a sketch: the whole list went. */
  wholeListsSent = 0;
  /** Rumors that came in. */
  rumorsReceived = 0;
  /** Of these, those that were new. */
  rumorsNew = 0;
  /** Rumors that were sent, one for each link that one went over. */
  rumorsSent = 0;
  /** Links that this peer opened. */
  linksOpened = 0;
  /** Members that this peer began to suspect. */
  suspicions = 0;
  /** Of these, those that were cleared. */
  suspicionsCleared = 0;
  /** Of these, those that ended with a declaration. */
  failuresDeclared = 0;
  /** Questions of others about a member that did not answer them. */
  indirectProbesServed = 0;
  /** Times that this process, or its machine, stood still. */
  stalls = 0;
  /** Links with a peer of another cluster, which were refused. */
  otherClustersMet = 0;
  /** Times that this peer refuted a declaration about itself. */
  nativeRefutations = 0;
}
