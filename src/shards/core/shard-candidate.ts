// Manages this member's candidacy for one group of shards, that is, its announcement that it can hold them. The code
// checks that all candidates use the same shard count, requests confirmations of this member's registry entries, and
// computes which member should hold each shard.

import type { Registry } from "../../registry/core/registry.js";
import { OwnerSet } from "../../routing/core/owner-set.js";
import type { Placement, ShardView } from "./placement.js";
import {
  CANDIDATES_TABLE,
  type Candidacy,
  encodeCandidacy,
  type GroupId,
  isHeld,
  shardHashOf,
} from "./shard-entries.js";
import { compareCopies } from "./shard-rank.js";

export interface CandidateContext {
  readonly address: string;
  readonly group: GroupId;
  readonly count: number;
  readonly registry: Pick<Registry, "set" | "delete" | "confirm">;
  readonly directory: ShardView;
  readonly placement?: Placement | undefined;
  /** Whether the application has provided a `merge` function. */
  readonly isMerging: boolean;
  /** Called when a confirmation has completed, to request a call of `update`. */
  wake(): void;
  /**
   * Called when the member at `address` uses a different shard count, and that count takes precedence. This member
   * holds no shards until the mismatch is resolved.
   */
  onCountMismatch(address: string, count: number): void;
}

/** The state of this member that decides whether it may hold shards, and how many. */
export interface Standing {
  /** Whether the member has joined, so that its member list is complete. */
  readonly isJoined: boolean;
  /**
   * True while this member is in the last phase of its join. In this phase it only waits, to give the members of an
   * already running cluster time to find it.
   */
  readonly isListening?: boolean;
  /** Whether the member may open a shard with empty state, when no other member hands that shard over. */
  readonly mayTakeOver: boolean;
  readonly id?: string | undefined;
  /** The member's relative weight in the distribution of shards; 0 while it takes no work. */
  readonly weight: number;
  /**
   * Whether the application's callbacks for this group of shards keep failing at this member, so that other members
   * should take its shards.
   */
  readonly isBroken?: boolean;
}

/**
 * The part of the claim protocol that concerns a whole group of shards instead of a single shard: whether this member
 * may claim shards, and which member should hold each.
 */
export class ShardCandidate {
  readonly #context: CandidateContext;
  /**
   * The numbers of the latest registry confirmations (rounds) that were requested, started and completed. In a
   * confirmation, all members acknowledge this member's claims. Confirmations run one at a time, and each serves all
   * shards that are waiting for one.
   */
  readonly #rounds = { needed: 0, started: 0, confirmed: 0 };
  #cancelRound = (): void => {};
  #admissionRound: number | undefined;
  #stallRound: number | undefined;
  #isAdmitted = false;
  #isOutvoted = false;
  /** The members' announcements from which `#owners` was built. They are kept to detect a change. */
  #candidacies: readonly Candidacy[] = [];
  #owners = new OwnerSet([]);
  readonly #targets = new Map<number, string | undefined>();
  #published: string | undefined;

  constructor(context: CandidateContext) {
    this.#context = context;
  }

  get mayClaim(): boolean {
    return this.#isAdmitted && !this.#isOutvoted;
  }

  /**
   * Whether another member uses a different shard count for this group, and its count takes precedence. This member
   * then holds no shards.
   */
  get isOutvoted(): boolean {
    return this.#isOutvoted;
  }

  get isStalled(): boolean {
    return this.#stallRound !== undefined;
  }

  get confirmedRound(): number {
    return this.#rounds.confirmed;
  }

  /**
   * Requests a registry confirmation that starts after all writes of the current update, so that the other members
   * acknowledge those writes. Returns the confirmation's number, to be compared with `confirmedRound`.
   */
  nextRound(): number {
    this.#rounds.needed = this.#rounds.started + 1;
    return this.#rounds.needed;
  }

  /**
   * Requests a registry confirmation to revalidate this member's claims after a stall. A second stall does not restart
   * that confirmation, because a busy process would otherwise never serve its shards again.
   */
  onStall(): void {
    this.#stallRound ??= this.nextRound();
  }

  /**
   * If the registry confirmation that was requested after a stall has completed, clears the stalled state and returns
   * true.
   */
  endStall(): boolean {
    if (this.#stallRound === undefined || this.#stallRound > this.#rounds.confirmed) return false;
    this.#stallRound = undefined;
    return true;
  }

  /**
   * Reads which members can hold this group's shards, and publishes this member's own candidacy in the registry. The
   * candidacy stays published while this member has claims, because other members need it to evaluate those claims.
   */
  update(standing: Standing, hasClaims: boolean, now: number): void {
    const { count, isMerging, directory, group } = this.#context;
    const { isJoined, isListening = false, id, isBroken = false } = standing;
    // A member that has just started (`isListening`) waits for older members to find it before it claims shards. During
    // the wait it announces only a fallback weight (`reserveWeight`), so that callers and a leaving holder know that it
    // exists. The wait ends early when another member has opened a shard of the group, because it cannot prevent a
    // conflict after that.
    const isWaiting = isListening && !directory.hasOpened(group);
    const isUncontested = this.#checkCounts();
    if (!hasClaims && (!(isJoined || isListening) || this.#isOutvoted)) {
      this.#isAdmitted = false;
      this.#admissionRound = undefined;
      this.#publish(undefined, now);
    } else {
      if (!isWaiting) {
        this.#admissionRound ??= this.nextRound();
        this.#isAdmitted ||= isUncontested && this.#admissionRound <= this.#rounds.confirmed;
      }
      const flags = { isAdmitted: this.#isAdmitted, isStalled: this.isStalled };
      const own = this.#isOutvoted ? 0 : standing.weight;
      const [weight, reserveWeight] = isBroken || isWaiting ? [0, own] : [own, 0];
      this.#publish({ count, id, weight, reserveWeight, isMerging, ...flags }, now);
    }
    if (this.#haveCandidaciesChanged()) this.#updateOwners();
  }

  startRound(now: number): void {
    const rounds = this.#rounds;
    if (rounds.needed <= rounds.started || rounds.started > rounds.confirmed) return;
    rounds.started += 1;
    this.#cancelRound = this.#context.registry.confirm(() => {
      rounds.confirmed = rounds.started;
      this.#context.wake();
    }, now);
  }

  stop(): void {
    this.#cancelRound();
  }

  /** Returns the member that should hold the shard, or undefined if none of the members that can hold it takes work. */
  targetOf(shard: number): string | undefined {
    const { directory, group, placement } = this.#context;
    const placed = placement?.targetOf(shard);
    if (placed !== undefined) return placed;
    if (group.startsWith("singleton/")) {
      const holders = [...directory.claimsOf(group, shard)].filter(([, claim]) => isHeld(claim));
      const addresses = holders.map(([address]) => address);
      const holder = this.#ownerSet(addresses, ({ weight }) => weight).ownerOf(this.#hashOf(shard));
      if (holder !== undefined) return holder;
    } else {
      // Leave an open shard at its holder even if that holder's application keeps failing, because the shard may fail
      // to open anywhere else.
      const holder = directory.holderOf(group, shard) ?? "";
      if ((this.#candidates.get(holder)?.reserveWeight ?? 0) > 0) return holder;
    }
    if (!this.#targets.has(shard))
      this.#targets.set(shard, this.#owners.ownerOf(this.#hashOf(shard)));
    const target = this.#targets.get(shard);
    if (target === undefined || placement?.declines(target, shard) !== true) return target;
    const ranked = this.#owners.ranked(this.#hashOf(shard));
    return ranked.find((address) => !placement.declines(address, shard)) ?? target;
  }

  hasSameCount(address: string): boolean {
    return this.#candidates.get(address)?.count === this.#context.count;
  }

  /**
   * Whether this member loses the conflict with `rival`, which holds the same shard, and must close its copy. If
   * `compareCopies` reports a tie, the rule of release 0.2.0 applies: a stalled holder loses, and otherwise rendezvous
   * hashing decides.
   */
  yieldsTo(rival: string, shard: number, wasStalled: boolean): boolean {
    const { directory, group, address } = this.#context;
    const isStalled = wasStalled || this.isStalled;
    const [own, other] = [address, rival].map((at) => directory.claimsOf(group, shard).get(at));
    const holder = this.#candidates.get(rival);
    const order =
      own &&
      other &&
      compareCopies({ claim: own, holder: { isStalled } }, { claim: other, holder });
    if (order) return order < 0;
    if (isStalled !== holder?.isStalled) return isStalled;
    const pair = this.#ownerSet([rival, address], ({ weight }) =>
      Math.max(weight, Number.MIN_VALUE),
    );
    return pair.ownerOf(this.#hashOf(shard)) === rival;
  }

  get #candidates(): ReadonlyMap<string, Candidacy> {
    return this.#context.directory.candidatesOf(this.#context.group);
  }

  /**
   * Whether any member's candidacy has changed since `#owners` was built. Comparing by identity is enough, because the
   * directory creates a new object for each change.
   */
  #haveCandidaciesChanged(): boolean {
    let index = 0;
    for (const candidacy of this.#candidates.values()) {
      if (candidacy !== this.#candidacies[index]) return true;
      index += 1;
    }
    return index !== this.#candidacies.length;
  }

  #updateOwners(): void {
    this.#candidacies = [...this.#candidates.values()];
    const addresses = [...this.#candidates.keys()];
    const healthy = this.#ownerSet(addresses, ({ weight }) => weight);
    const hasHealthy = healthy.ownerOf(0) !== undefined;
    this.#owners = hasHealthy ? healthy : this.#ownerSet(addresses, (each) => each.reserveWeight);
    this.#targets.clear();
  }

  #hashOf(shard: number): number {
    return shardHashOf(this.#context.group, shard);
  }

  #ownerSet(addresses: readonly string[], weightOf: (candidacy: Candidacy) => number): OwnerSet {
    return new OwnerSet(
      addresses.flatMap((address) => {
        const candidacy = this.#candidates.get(address);
        if (candidacy?.count !== this.#context.count) return [];
        return { address, id: candidacy.id, weight: weightOf(candidacy) };
      }),
    );
  }

  /**
   * Compares this member's shard count with those of the group's other candidates, and updates `isOutvoted`. Returns
   * true if all counts are equal. When two counts differ, the count of a member that may already claim shards
   * (`isAdmitted`) wins. If both or neither may, the lower count wins.
   */
  #checkCounts(): boolean {
    const { count } = this.#context;
    const others = [...this.#candidates].filter(([, other]) => other.count !== count);
    const winner = others.find(([, other]) =>
      other.isAdmitted === this.#isAdmitted ? other.count < count : other.isAdmitted,
    );
    if (winner !== undefined && !this.#isOutvoted)
      this.#context.onCountMismatch(winner[0], winner[1].count);
    this.#isOutvoted = winner !== undefined;
    return others.length === 0;
  }

  #publish(candidacy: Candidacy | undefined, now: number): void {
    const { registry, group } = this.#context;
    const text = JSON.stringify(candidacy);
    if (text === this.#published) return;
    this.#published = text;
    if (candidacy === undefined) registry.delete(CANDIDATES_TABLE, group, now);
    else registry.set(CANDIDATES_TABLE, group, encodeCandidacy(candidacy), now);
  }
}
