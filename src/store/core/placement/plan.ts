// The placement function. It decides where each shard of a store should have its two copies, and which copy should
// serve. Each holder that has shards computes the plan for all shards, but moves only its own. Holders with the same
// view of the cluster therefore do not all pick the same target member, and do not undo each other's moves.
//
// Invariant: a copy moves only if that lowers a risk, or evens out the load at equal risk. Moves therefore terminate.

import type { Site } from "../model/site.js";
import { Loads, leastOf, tieBreakerOf } from "./loads.js";
import type { Option, Pair, Risk } from "./risks.js";
import { compareRisks, isFit, isSevere, risksOf, unavoidableRisks } from "./risks.js";

/** The current state of one shard. */
export interface ShardState {
  /** The shard's holder. Undefined if no member can hold the shard. */
  readonly holder: Site | undefined;
  /**
   * The members that have a copy. A copy that is still being transferred is `partial`. The holder is always included.
   */
  readonly copies: ReadonlyMap<Site, "whole" | "partial">;
}

/** All inputs of the placement function. */
export interface Situation {
  readonly sites: readonly Site[];
  readonly shards: readonly ShardState[];
  /**
   * What the plan may change only to balance the load: nothing, which of a shard's copies serves (`holders`), or also
   * which members keep the copies (`copies`).
   */
  readonly balances: "nothing" | "holders" | "copies";
  /** Whether the store is so small that copying a shard takes less time than handing it over. */
  readonly isSmall: boolean;
}

/** The planned state of one shard. */
export interface ShardPlan {
  holder: Site | undefined;
  sites: Site[];
  /** Why the shard gets a new copy, if it gets one. */
  reason: Risk | "missing" | "balance" | undefined;
}

interface Draft extends ShardPlan, Pick<ShardState, "copies"> {
  readonly shard: number;
}

export function planOf(situation: Situation): ShardPlan[] {
  return new Planner(situation).plan();
}

class Planner {
  readonly #situation: Situation;
  readonly #drafts: Draft[];
  readonly #staying: readonly Site[];
  readonly #unavoidable: readonly Risk[];
  readonly #loads = new Loads();

  constructor(situation: Situation) {
    this.#situation = situation;
    this.#staying = situation.sites.filter(({ status }) => status !== "leaving");
    this.#unavoidable = unavoidableRisks(situation.sites);
    this.#drafts = situation.shards.map(({ holder, copies }, shard) => ({
      shard,
      holder,
      copies,
      sites: [],
      reason: undefined,
    }));
    for (const draft of this.#drafts) this.#assign(draft, [...draft.copies.keys()]);
  }

  plan(): ShardPlan[] {
    const drafts = this.#drafts;
    const [sole, second] = this.#staying;
    if (sole?.mayHold === true && second === undefined) {
      for (const draft of drafts) this.#leaveTo(sole, draft);
    } else {
      for (const draft of drafts) this.#dropSurplus(draft);
      for (const draft of drafts) this.#addMissing(draft);
      for (const draft of drafts) while (this.#lowerRisk(draft));
      this.#balance();
    }
    this.#chooseHolders();
    return drafts;
  }

  /**
   * Plans the shard's only copy at `sole`, the only member that is not leaving. If two copies were planned, the leaving
   * members would wait for a second recipient that does not exist.
   */
  #leaveTo(sole: Site, draft: Draft): void {
    this.#assign(draft, [sole]);
    if (!draft.copies.has(sole)) draft.reason = "leaving";
  }

  /**
   * Keeps the best two of a shard's three or more copies. An extra copy is left over from a move, or belongs to a
   * member that has returned. Any of the copies may be kept, because an existing copy needs almost no transfer.
   */
  #dropSurplus(draft: Draft): void {
    if (draft.sites.length <= 2) return;
    const options = draft.sites.map((site) => this.#optionOf(site, draft));
    const pairs = options.flatMap((a, index) => options.slice(0, index).map((b): Pair => [a, b]));
    const best = bestOf(pairs, draft.shard) as Pair;
    const unmoved = pairs.filter(
      (pair) => hasHolder(pair, draft) && compareRisks(pair, best) === undefined,
    );
    const keepsHolder = this.#situation.balances === "nothing" && unmoved.length > 0;
    this.#assignPair(draft, keepsHolder ? bestOf(unmoved, draft.shard) : best);
  }

  #addMissing(draft: Draft): void {
    const [kept, second] = draft.sites;
    if (kept === undefined || second !== undefined) return;
    this.#assignPair(draft, bestOf(this.#pairsWith(kept, draft), draft.shard));
    if (draft.sites.length === 2) draft.reason = "missing";
  }

  /**
   * Moves one of the shard's two copies to another member if that makes the placement safer (see `RISKS`). Returns
   * whether it did.
   */
  #lowerRisk(draft: Draft): boolean {
    const present = this.#pairOf(draft);
    if (present === undefined) return false;
    if (risksOf(present).every((risk) => this.#unavoidable.includes(risk))) return false;
    const safer = draft.sites
      .flatMap((kept) => this.#pairsWith(kept, draft))
      .filter((pair) => {
        const change = compareRisks(pair, present);
        return (
          change !== undefined && change.order < 0 && (isSevere(change.risk) || isFit(pair[1]))
        );
      });
    const best = bestOf(safer, draft.shard);
    if (best === undefined) return false;
    draft.reason ??= compareRisks(best, present)?.risk;
    this.#assignPair(draft, best);
    return true;
  }

  /**
   * Evens out the members' copy counts. Copies are moved away from the most loaded member first, so that no member both
   * loses and receives copies.
   */
  #balance(): void {
    const loads = this.#loads;
    const givers = new Set(this.#drafts.flatMap(({ sites }) => sites));
    for (let from = loads.fullestOf(givers); from !== undefined; from = loads.fullestOf(givers)) {
      if (!this.#moveOneCopyFrom(from)) givers.delete(from);
    }
  }

  /**
   * Moves one copy in the plan from `from` to the least loaded member that can take it. It prefers copies that are
   * planned but do not exist yet, because reassigning those costs nothing. Returns whether it moved a copy.
   */
  #moveOneCopyFrom(from: Site): boolean {
    const takers = this.#staying.filter((to) => this.#loads.isUneven(from, to));
    if (takers.length === 0) return false;
    const mayCopy = this.#situation.balances === "copies";
    const own = this.#drafts.filter(
      ({ sites, copies }) => sites.includes(from) && (mayCopy || !copies.has(from)),
    );
    // Consider the shards in pseudo-random order. In numerical order, all of a member's shards would get their second
    // copy on the same other member. That member would then have to take them all over after a crash.
    own.sort((a, b) => tieBreakerOf(from, a.shard) - tieBreakerOf(from, b.shard));
    const planned = own.filter(({ copies }) => !copies.has(from));
    const movable = mayCopy ? [...planned, ...own] : planned;
    takers.sort((a, b) => this.#loads.compare(a, b, 0));
    return takers.some((to) => movable.some((draft) => this.#tryMove(draft, from, to)));
  }

  #tryMove(draft: Draft, from: Site, to: Site): boolean {
    const present = this.#pairOf(draft);
    if (present === undefined || draft.sites.includes(to)) return false;
    const pair: Pair = [
      present[0].site === from ? present[1] : present[0],
      this.#optionOf(to, draft),
    ];
    const isRiskier = (compareRisks(pair, present)?.order ?? 0) > 0;
    if (isRiskier || !isFit(pair[1])) return false;
    draft.reason ??= "balance";
    this.#assignPair(draft, pair);
    return true;
  }

  /**
   * Chooses each shard's holder. If no copy has to move, it also balances the load: a shard's backup becomes its holder
   * if the backup serves notably fewer shards than the current holder.
   */
  #chooseHolders(): void {
    const drafts = this.#drafts;
    const held = new Loads();
    const appoint = (draft: Draft, site: Site): void => {
      if (draft.holder !== undefined) held.add(draft.holder, -1);
      held.add(site, 1);
      draft.holder = site;
    };
    for (const { holder } of drafts) if (holder !== undefined) held.add(holder, 1);
    for (const draft of drafts) {
      const able = draft.sites.filter(canServe);
      if (able.some((site) => site === draft.holder)) continue;
      const next = this.#successorAmong(able, draft, held);
      if (next !== undefined) appoint(draft, next);
    }
    if (this.#situation.balances === "nothing" || drafts.some(({ reason }) => reason)) return;
    for (const draft of drafts) {
      const { holder, sites, copies } = draft;
      const other = sites.find((site) => site !== holder && copies.get(site) === "whole");
      if (holder && other && canServe(other) && held.isUneven(holder, other)) appoint(draft, other);
    }
  }

  /**
   * Chooses the next holder of a shard: the member that lacks the least data, and then the least loaded one. In a small
   * store, only the load counts once a candidate serves half of the shards. Otherwise each step of a rolling deploy of
   * three members would hand all shards to the member that leaves next.
   */
  #successorAmong(able: readonly Site[], { copies, shard }: Draft, held: Loads): Site | undefined {
    const isLopsided = able.some((site) => 2 * held.of(site) >= this.#drafts.length);
    const isCopyCheap = this.#situation.isSmall && !able.some((site) => site.refusesCopies);
    const lagOf = (site: Site): number =>
      isLopsided && isCopyCheap ? 0 : LAGS.indexOf(copies.get(site));
    return leastOf(able, (a, b) => lagOf(a) - lagOf(b) || held.compare(a, b, shard));
  }

  /** Returns the possible placements of a shard's two copies that combine the member `kept` with one other member. */
  #pairsWith(kept: Site, draft: Draft): Pair[] {
    const first = this.#optionOf(kept, draft);
    return this.#staying
      .filter((site) => !draft.sites.includes(site))
      .map((site): Pair => [first, this.#optionOf(site, draft)]);
  }

  #pairOf(draft: Draft): Pair | undefined {
    const [a, b] = draft.sites;
    return a && b && [this.#optionOf(a, draft), this.#optionOf(b, draft)];
  }

  #optionOf(site: Site, { sites, copies }: Draft): Option {
    const load = this.#loads.of(site) + (sites.includes(site) ? 0 : 1);
    return { site, copy: copies.get(site), load };
  }

  #assignPair(draft: Draft, pair: Pair | undefined): void {
    if (pair !== undefined) this.#assign(draft, [pair[0].site, pair[1].site]);
  }

  #assign(draft: Draft, sites: Site[]): void {
    for (const site of draft.sites) this.#loads.add(site, -1);
    for (const site of sites) this.#loads.add(site, 1);
    draft.sites = sites;
  }
}

/**
 * The possible states of a member's copy of a shard, ordered by how much must be transferred to bring it up to date,
 * least first. Undefined means that the member has no copy.
 */
const LAGS = ["whole", "partial", undefined] as const;

function hasHolder(pair: Pair, { holder }: Draft): boolean {
  return pair.some(({ site }) => site === holder);
}

function canServe({ mayHold, isSilent }: Site): boolean {
  return mayHold && !isSilent;
}

/** Returns the safest pair of members for a shard's two copies. Ties go to the least loaded pair. */
function bestOf(pairs: readonly Pair[], shard: number): Pair | undefined {
  const loadOf = ([a, b]: Pair): number => a.load / a.site.weight + b.load / b.site.weight;
  const lotsOf = ([a, b]: Pair): number =>
    tieBreakerOf(a.site, shard) + tieBreakerOf(b.site, shard);
  return leastOf(
    pairs,
    (a, b) => compareRisks(a, b)?.order ?? (loadOf(a) - loadOf(b) || lotsOf(a) - lotsOf(b)),
  );
}
