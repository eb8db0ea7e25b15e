// The state that a peer persists across restarts, and how the next process instance uses it. The state holds the known
// members, and the counters that the next instance must start above.

import {
  MAX_GENERATION_LEAD_MS,
  startGeneration,
  startVersion,
} from "../../../base/core/members/own-record.js";

/** A member that an earlier process instance knew, and how much longer this peer should keep dialling it. */
export interface KeptMember {
  readonly address: string;
  /** How much longer to keep dialling the member. Time during which this peer was not running does not count. */
  readonly remainingMs: number;
}

/** The state that a peer persists for its next start. */
export interface Snapshot {
  /** The generation of the process instance that saved the snapshot. */
  readonly generation: number;
  /** The version that our own record had reached. */
  readonly version: number;
  /** When the snapshot was saved, by the saving process's wall clock, in milliseconds since 2024. */
  readonly savedAt: number;
  readonly members: readonly KeptMember[];
  /** The ids of the peer's cluster. Absent if the snapshot was saved by a release that has no cluster ids. */
  readonly clusterIds?: readonly number[] | undefined;
}

/** The initial state of a process instance. */
export interface InitialState {
  readonly generation: number;
  /**
   * The wall-clock time at which this process instance starts, in milliseconds since 2024. The generation may be ahead
   * of this time.
   */
  readonly wallMs: number;
  readonly version: number;
  readonly formerMembers: readonly KeptMember[];
  /** The ids of the cluster that the peer belonged to before it restarted, if known. */
  readonly clusterIds?: readonly number[] | undefined;
}

/**
 * The cap on the version that is restored from a snapshot. It is just below the default `limits.maxVersion`, above
 * which other peers reject a record.
 */
const HIGHEST_VERSION = 2 ** 30 - 1;

/**
 * Computes the generation, record version and wall-clock time with which a process starts. They normally come from the
 * clock. If the clock has been set back, they come from the saved `snapshot`. Our new member record thus supersedes
 * that of our previous process, and other peers' records do not appear to come from the future.
 *
 * A saved generation is ignored if it is so far ahead that no peer can have accepted it.
 *
 * The wall-clock time is never taken from the saved generation. Another peer can force our generation up, and would
 * thereby control the clock of all our later processes.
 */
export function initialStateOf(snapshot: Snapshot | undefined, wallClockMs: number): InitialState {
  const generation = startGeneration(wallClockMs);
  const version = startVersion(wallClockMs);
  if (snapshot === undefined) return { generation, wallMs: generation, version, formerMembers: [] };
  const clock = Math.max(generation, snapshot.savedAt);
  const above = snapshot.generation + 1;
  const isCredible = above <= clock + MAX_GENERATION_LEAD_MS;
  return {
    generation: isCredible ? Math.max(clock, above) : clock,
    wallMs: clock,
    version: Math.max(version, Math.min(snapshot.version + 1, HIGHEST_VERSION)),
    formerMembers: snapshot.members,
    clusterIds: snapshot.clusterIds,
  };
}

/**
 * Selects at most `most` members to save for redialling after a restart. It prefers the members with the most retention
 * time left.
 */
export function keptMembers(members: Iterable<KeptMember>, most: number): KeptMember[] {
  const byAddress = new Map<string, KeptMember>();
  for (const member of members) {
    const held = byAddress.get(member.address);
    if (member.remainingMs <= 0 || (held?.remainingMs ?? 0) >= member.remainingMs) continue;
    byAddress.set(member.address, member);
  }
  const kept = [...byAddress.values()].sort((a, b) => b.remainingMs - a.remainingMs);
  return kept.slice(0, most);
}
