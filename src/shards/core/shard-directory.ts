// A peer's view of all shards and singletons in the cluster: the decoded registry entries, and the moves observed in
// them.

import type { Registry } from "../../registry/core/registry.js";
import type { Origin } from "./shard-entries.js";
import {
  CANDIDATES_TABLE,
  type Candidacy,
  CLAIMS_TABLE,
  type Claim,
  decodeCandidacy,
  decodeClaim,
  type GroupId,
  isGroupId,
  publicKindOf,
  readClaimKey,
} from "./shard-entries.js";
import { compareCopies } from "./shard-rank.js";

const MAX_RECENT_MOVES = 64;
const NOTHING = new Map<never, never>();

/** A record that a shard opened at a different member than before. */
interface SeenMove {
  readonly shard: number;
  readonly from: string;
  readonly to: string;
  readonly atMs: number;
}

/** The most recently opened copy of a shard: its holder's address, and when and how its state was first created. */
export interface LastCopy {
  readonly address: string;
  readonly origin: Origin | undefined;
}

/**
 * What this peer knows about one set of shards or one singleton (a group). It exists as long as any member has a
 * registry entry for the group.
 */
export interface GroupView {
  readonly candidates: Map<string, Candidacy>;
  /** The claims by shard and then by address, with the most recently changed claim last. */
  readonly claims: Map<number, Map<string, Claim>>;
  readonly lastCopies: Map<number, LastCopy>;
  readonly recentMoves: SeenMove[];
  moves: number;
}

/**
 * Called after a member's claim to `shard` has changed. `shard` is undefined if the change was instead to a member's
 * candidacy (its announcement that it can hold the group's shards).
 */
type OnChange = (group: GroupId, shard: number | undefined) => void;

/**
 * Decodes and indexes all members' shard entries from the registry. It must be created before the registry has any such
 * entries.
 */
export class ShardDirectory {
  readonly #groups = new Map<GroupId, GroupView>();
  #moves = 0;

  constructor(registry: Pick<Registry, "observe">, onChange: OnChange) {
    registry.observe(CANDIDATES_TABLE, (group, owner, value) => {
      if (!isGroupId(group)) return;
      const candidacy = value && decodeCandidacy(value);
      const { candidates } = this.#viewOf(group);
      if (candidacy === undefined) candidates.delete(owner);
      else candidates.set(owner, candidacy);
      this.#dropIfEmpty(group);
      onChange(group, undefined);
    });
    registry.observe(CLAIMS_TABLE, (key, owner, value, now) => {
      const { group, shard = 0 } = readClaimKey(key) ?? {};
      if (group === undefined) return;
      this.#setClaim(group, shard, owner, value && decodeClaim(value), now);
      this.#dropIfEmpty(group);
      onChange(group, shard);
    });
  }

  get groups(): ReadonlyMap<GroupId, Readonly<GroupView>> {
    return this.#groups;
  }

  /** How often one of the application's shards or singletons has moved to another member since this peer started. */
  get moves(): number {
    return this.#moves;
  }

  candidatesOf(group: GroupId): ReadonlyMap<string, Candidacy> {
    return this.#groups.get(group)?.candidates ?? NOTHING;
  }

  claimsOf(group: GroupId, shard: number): ReadonlyMap<string, Claim> {
    return this.#groups.get(group)?.claims.get(shard) ?? NOTHING;
  }

  /**
   * Returns the member at which the shard is open. If it is open at two members, returns the member that will win the
   * conflict or, on a tie, the member whose claim changed last.
   */
  holderOf(group: GroupId, shard: number): string | undefined {
    let best: string | undefined;
    for (const [address, { state }] of this.claimsOf(group, shard)) {
      if (state !== "open") continue;
      if (best === undefined || this.compare(group, shard, address, best) >= 0) best = address;
    }
    return best;
  }

  /**
   * Compares the copies of a shard at the members `a` and `b` with {@link compareCopies}. The result is positive if the
   * copy at `a` would win a conflict, negative if it would lose, and 0 for a tie.
   */
  compare(group: GroupId, shard: number, a: string, b: string): number {
    const [first, second] = [a, b].map((address) => {
      const claim = this.claimsOf(group, shard).get(address);
      return claim && { claim, holder: this.candidatesOf(group).get(address) };
    });
    return first && second ? compareCopies(first, second) : 0;
  }

  /** Returns the most recently opened copy of a shard, even if its holder has since died or released it. */
  lastCopyOf(group: GroupId, shard: number): LastCopy | undefined {
    return this.#groups.get(group)?.lastCopies.get(shard);
  }

  /** Whether any shard of the group has been open. */
  hasOpened(group: GroupId): boolean {
    return (this.#groups.get(group)?.lastCopies.size ?? 0) > 0;
  }

  /**
   * Returns the group's shard count, as used by the members that are allowed to claim its shards. If they disagree
   * after a split, the lowest count wins.
   */
  countOf(group: GroupId): number | undefined {
    let lowest: number | undefined;
    for (const { count, isAdmitted } of this.candidatesOf(group).values()) {
      if (isAdmitted) lowest = Math.min(count, lowest ?? count);
    }
    return lowest;
  }

  #setClaim(
    group: GroupId,
    shard: number,
    owner: string,
    claim: Claim | undefined,
    now: number,
  ): void {
    const view = this.#viewOf(group);
    const claims = view.claims.get(shard) ?? new Map<string, Claim>();
    claims.delete(owner);
    if (claim !== undefined) claims.set(owner, claim);
    if (claims.size === 0) view.claims.delete(shard);
    else view.claims.set(shard, claims);
    if (claim?.state !== "open") return;
    const from = view.lastCopies.get(shard)?.address ?? owner;
    view.lastCopies.set(shard, { address: owner, origin: claim.origin });
    if (from === owner || publicKindOf(group) === undefined) return;
    view.moves += 1;
    this.#moves += 1;
    view.recentMoves.push({ shard, from, to: owner, atMs: now });
    if (view.recentMoves.length > MAX_RECENT_MOVES) view.recentMoves.shift();
  }

  #viewOf(group: GroupId): GroupView {
    return this.#groups.getOrInsertComputed(group, () => ({
      candidates: new Map(),
      claims: new Map(),
      lastCopies: new Map(),
      recentMoves: [],
      moves: 0,
    }));
  }

  #dropIfEmpty(group: GroupId): void {
    const { candidates, claims } = this.#viewOf(group);
    if (candidates.size + claims.size === 0) this.#groups.delete(group);
  }
}
