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
  /** Whether the application has provided a `merge` function, which combines two conflicting copies of a shard. */
  readonly isMerging: boolean;
  /** Requests a call of `update`. Called when the other members have acknowledged this member's registry entries. */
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
  /** Whether the group's voters have yet to admit the member. They would not miss its copies if it fell silent. */
  readonly lacksVote?: boolean;
  /** Whether the member may open a shard with empty state, when no other member hands that shard over. */
  readonly mayTakeOver: boolean;
  /** Whether the member must close the shards that it holds, because the other side of a split takes them over. */
  readonly mustClose?: boolean;
  readonly id?: string | undefined;
  /** The member's relative weight in the distribution of shards. It is 0 while the member accepts no work. */
  readonly weight: number;
  /**
   * Whether the application's callbacks for this group of shards keep failing at this member, so that other members
   * should take its shards.
   */
  readonly isBroken?: boolean;
}

/**
 * Makes the decisions that concern a whole group of shards: whether this member may claim shards at all, and which
 * member should hold each shard.
 */
export class ShardCandidate {
  readonly #context: CandidateContext;
  /**
   * Sequence numbers of confirmation rounds: the latest that was requested, the latest started, and the latest
   * completed. In a round, all members acknowledge this member's shard claims. Rounds run one at a time, and one round
   * covers all shards that are waiting for a confirmation.
   */
  readonly #rounds = { needed: 0, started: 0, confirmed: 0 };
  #cancelRound = (): void => {};
  #admissionRound: number | undefined;
  #stallRound: number | undefined;
  #isAdmitted = false;
  #isOutvoted = false;
  /**
   * The members' offers to hold shards, as they were when `#owners` was built. They are kept to detect when `#owners`
   * must be rebuilt.
   */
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
   * True if another member has configured a different number of shards for this group, and that member's setting takes
   * precedence. This member then holds no shards.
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
   * Requests a new confirmation round, in which the other members acknowledge this member's registry writes. The round
   * starts after all writes of the current update. Returns the round's number: the round is complete once
   * `confirmedRound` has reached it.
   */
  nextRound(): number {
    this.#rounds.needed = this.#rounds.started + 1;
    return this.#rounds.needed;
  }

  /**
   * Called after this process has stalled. Asks the other members to acknowledge this member's shard claims again. A
   * second stall does not restart a pending request, because a busy process would otherwise never serve its shards
   * again.
   */
  onStall(): void {
    this.#stallRound ??= this.nextRound();
  }

  /**
   * Ends this member's stalled state if the other members have acknowledged its shard claims since the stall. Returns
   * whether it ended the state.
   */
  endStall(): boolean {
    if (this.#stallRound === undefined || this.#stallRound > this.#rounds.confirmed) return false;
    this.#stallRound = undefined;
    return true;
  }

  /**
   * Reads which members can hold this group's shards, and announces in the registry whether this member can. The
   * announcement stays published while this member has claims to shards, because other members need it to evaluate
   * those claims.
   */
  update(standing: Standing, hasClaims: boolean, now: number): void {
    const { count, isMerging, directory, group } = this.#context;
    const { isJoined, isListening = false, id, isBroken = false } = standing;
    // A member that has just started (`isListening`) claims no shards yet, to give an existing cluster time to find it.
    // During this wait it announces only a fallback weight (`reserveWeight`), so that callers and a leaving holder know
    // that it exists. The wait ends as soon as another member has opened a shard of the group, because waiting longer
    // could not prevent a conflict.
    const isWaiting = (isListening && !directory.hasOpened(group)) || standing.lacksVote === true;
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

  /** Returns the member that should hold the shard, or undefined if no eligible member currently accepts work. */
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
    const target = this.#targets.getOrInsertComputed(shard, () =>
      this.#owners.ownerOf(this.#hashOf(shard)),
    );
    if (target === undefined || placement?.declines(target, shard) !== true) return target;
    const ranked = this.#owners.ranked(this.#hashOf(shard));
    return ranked.find((address) => !placement.declines(address, shard)) ?? target;
  }

  hasSameCount(address: string): boolean {
    return this.#candidates.get(address)?.count === this.#context.count;
  }

  /**
   * Whether this member must close its copy of a shard, because `rival` holds the same shard and wins the conflict.
   * `compareCopies` decides. On a tie, a stalled holder loses, and otherwise rendezvous hashing picks the winner.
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
   * Whether any member's announcement that it can hold shards (its candidacy) has changed since `#owners` was built.
   * Comparing by identity is enough, because the directory creates a new object for each change.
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
   * Checks that all members that can hold this group's shards have configured the same number of shards, and returns
   * true if so. If another member's number takes precedence, sets `isOutvoted`. A member that may already claim shards
   * (`isAdmitted`) takes precedence over a member that may not. Otherwise the lower number takes precedence.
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
