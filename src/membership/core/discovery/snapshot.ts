// The state that a peer keeps between boots, and how the next boot uses it: the known members, and the counters
// that it must start above.

import {
  MAX_GENERATION_LEAD_MS,
  startGeneration,
  startVersion,
} from "../../../base/core/own-record.js";

/** A member of an earlier boot, and for how long it is worth looking for. */
export interface KeptMember {
  readonly address: string;
  /** Time during which this peer was not running does not count. */
  readonly remainingMs: number;
}

/** The saved state. */
export interface Snapshot {
  /** The generation of the boot that saved it. */
  readonly generation: number;
  /** The version that our own record had reached. */
  readonly version: number;
  /** When it was saved, by that boot's wall clock, in milliseconds since 2024. */
  readonly savedAt: number;
  readonly members: readonly KeptMember[];
  /** The ids of its cluster. Versions without cluster ids save none. */
  readonly clusterIds?: readonly number[] | undefined;
}

/** The initial state of a boot. */
export interface Beginning {
  readonly generation: number;
  /** The time of day from which this boot counts, in milliseconds since 2024; the generation may lie ahead. */
  readonly wallMs: number;
  readonly version: number;
  readonly formerMembers: readonly KeptMember[];
  /** The ids of its previous cluster, if known. */
  readonly clusterIds?: readonly number[] | undefined;
}

/** Other peers would reject a higher version. */
const HIGHEST_VERSION = 2 ** 30 - 1;

/**
 * Computes a boot's initial state from the clock, or from the snapshot if the clock was set back since. Our record then
 * supersedes what others still hold of the earlier boot, and their records do not seem to come from the future. A saved
 * generation that no peer would accept is ignored, since no peer holds it. The generation is never used as the time of
 * day: a peer that forced an earlier boot's generation up would then set the clock of all later boots.
 */
export function beginningOf(snapshot: Snapshot | undefined, wallClockMs: number): Beginning {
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

/** Selects at most `most` members to save, preferring those with the most time remaining. */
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
