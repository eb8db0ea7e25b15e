// The state that a peer keeps between boots, and how the next boot uses it: the known members, and the counters
// that it must start above.

import { MAX_GENERATION_LEAD_MS, startGeneration, startVersion } from "../base/own-record.js";

/** A member of an earlier boot, and for how long it is worth looking for. */
export interface KeptMember {
  readonly address: string;
  /** In milliseconds; time in which no peer of ours ran does not count. */
  readonly remainingMs: number;
}

/** What is kept. */
export interface Snapshot {
  /** The generation of the boot that kept it. */
  readonly generation: number;
  /** The version that our own record had reached. */
  readonly version: number;
  /** When it was kept, by the wall clock of that boot: milliseconds since 2024. */
  readonly savedAt: number;
  readonly members: readonly KeptMember[];
  /** The ids of its cluster; not kept by versions that know none. */
  readonly clusterIds?: readonly number[] | undefined;
}

/** What a boot begins with. */
export interface Beginning {
  readonly generation: number;
  /** The time of day from which this boot counts, in milliseconds since 2024; the generation may lie ahead. */
  readonly wallMs: number;
  readonly version: number;
  readonly formerMembers: readonly KeptMember[];
  /** The ids of the cluster that it was part of; undefined where they are not known. */
  readonly clusterIds?: readonly number[] | undefined;
}

/** Above it, nobody would believe a version. */
const HIGHEST_VERSION = 2 ** 30 - 1;

/**
 * What a boot begins with: the clock, or what an earlier boot kept where the clock was set back since.
 * What we say of ourselves is then newer than what is still said of that boot, and others are not from
 * the future. A kept generation that nobody would believe is not outdone: nobody holds it either. Nor is
 * it a time of day: whoever had an earlier boot rise ahead of the clock would set that of all later ones.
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

/** The members to keep, when there is room for so many: those first that are there for longest. */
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
