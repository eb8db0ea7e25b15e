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

/** The holder and the origin of a copy. */
export interface LastCopy {
  readonly address: string;
  readonly origin: Origin | undefined;
}

/** The state of one group. It exists as long as any member has a registry entry for the group. */
export interface GroupView {
  readonly candidates: Map<string, Candidacy>;
  /** The claims by shard and then by address, with the most recently changed claim last. */
  readonly claims: Map<number, Map<string, Claim>>;
  readonly lastCopies: Map<number, LastCopy>;
  readonly recentMoves: SeenMove[];
  moves: number;
}

/** Called after a change of a claim, or of a candidacy if `shard` is undefined. */
type OnChange = (group: GroupId, shard: number | undefined) => void;

/** Observes the registry's shard tables. It must be created before they have any entries. */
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

  /** The number of moves in all groups since this peer started. */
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
   * Returns the member at which the shard is open. If there are two, it returns the one that will win the conflict or,
   * on a tie, the one whose claim changed last.
   */
  holderOf(group: GroupId, shard: number): string | undefined {
    let best: string | undefined;
    for (const [address, { state }] of this.claimsOf(group, shard)) {
      if (state !== "open") continue;
      if (best === undefined || this.compare(group, shard, address, best) >= 0) best = address;
    }
    return best;
  }

  /** Compares the copies of two members, as {@link compareCopies} does. */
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

  /** Returns the shard count of the admitted candidates. If they disagree after a split, the lowest count wins. */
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
    const known = this.#groups.get(group);
    if (known !== undefined) return known;
    const view = {
      candidates: new Map(),
      claims: new Map(),
      lastCopies: new Map(),
      recentMoves: [],
      moves: 0,
    };
    this.#groups.set(group, view);
    return view;
  }

  #dropIfEmpty(group: GroupId): void {
    const { candidates, claims } = this.#viewOf(group);
    if (candidates.size + claims.size === 0) this.#groups.delete(group);
  }
}
