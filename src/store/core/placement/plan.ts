// The placement function: where each shard of a store should have its two copies, and which of them should serve.
// Every holder plans all shards and carries out its own. So holders that see the same neither pick the same member for
// everything, nor undo each other's moves.
//
// Invariant: a copy moves only if that lowers a risk, or evens out the load at equal risks. So moves end.

import type { Site } from "../model/site.js";
import { Loads, leastOf, lotOf } from "./loads.js";
import type { Option, Pair, Risk } from "./risks.js";
import { compareRisks, isFit, isGrave, risksOf, unavoidableRisks } from "./risks.js";

/** One shard as it is. */
export interface ShardState {
  /** Undefined if no member can hold it. */
  readonly holder: Site | undefined;
  /** A copy that is on its way is `partial`. The holder always has one. */
  readonly copies: ReadonlyMap<Site, "whole" | "partial">;
}

/** All that placement depends on. */
export interface Situation {
  readonly sites: readonly Site[];
  readonly shards: readonly ShardState[];
  /** What may move only to even out the load. `copies` includes `holders`. */
  readonly balances: "nothing" | "holders" | "copies";
  /** Beside an older release, a hash names the holders. */
  readonly areHoldersFixed: boolean;
}

/** One shard as it should be. */
export interface ShardPlan {
  holder: Site | undefined;
  sites: Site[];
  /** Why it gets a new copy. */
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
    if (!this.#situation.areHoldersFixed) this.#chooseHolders();
    return drafts;
  }

  /** Leavers would wait in vain for a second member. */
  #leaveTo(sole: Site, draft: Draft): void {
    this.#assign(draft, [sole]);
    if (!draft.copies.has(sole)) draft.reason = "leaving";
  }

  /** A third copy comes from a move, or from a member that has returned. Keeping it costs next to nothing. */
  #dropSurplus(draft: Draft): void {
    if (draft.sites.length <= 2) return;
    const options = draft.sites.map((site) => this.#optionOf(site, draft));
    const pairs = options.flatMap((a, index) => options.slice(0, index).map((b): Pair => [a, b]));
    const allowed = pairs.filter((pair) => this.#isAllowed(pair, draft));
    const best = bestOf(allowed, draft.shard) as Pair;
    const unmoved = allowed.filter(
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

  /** Returns true if it has replaced a copy. */
  #lowerRisk(draft: Draft): boolean {
    const present = this.#pairOf(draft);
    if (present === undefined) return false;
    if (risksOf(present).every((risk) => this.#unavoidable.includes(risk))) return false;
    const safer = draft.sites
      .flatMap((kept) => this.#pairsWith(kept, draft))
      .filter((pair) => {
        const change = compareRisks(pair, present);
        return change !== undefined && change.order < 0 && (isGrave(change.risk) || isFit(pair[1]));
      });
    const best = bestOf(safer, draft.shard);
    if (best === undefined) return false;
    draft.reason ??= compareRisks(best, present)?.risk;
    this.#assignPair(draft, best);
    return true;
  }

  /** The fullest member gives first, so that none both gives and takes. */
  #balance(): void {
    const loads = this.#loads;
    const givers = new Set(this.#drafts.flatMap(({ sites }) => sites));
    for (let from = loads.fullestOf(givers); from !== undefined; from = loads.fullestOf(givers)) {
      if (!this.#relieve(from)) givers.delete(from);
    }
  }

  /** Moves one copy to the emptiest member that can take one. A copy that is only planned costs nothing to move. */
  #relieve(from: Site): boolean {
    const takers = this.#staying.filter((to) => this.#loads.isUneven(from, to));
    if (takers.length === 0) return false;
    const own = this.#drafts.filter(({ sites }) => sites.includes(from));
    // In the order of the shards, a member would share all that it holds with one other, which a crash then leaves them to.
    own.sort((a, b) => lotOf(from, a.shard) - lotOf(from, b.shard));
    const planned = own.filter(({ copies }) => !copies.has(from));
    const movable = this.#situation.balances === "copies" ? [...planned, ...own] : planned;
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
    if (isRiskier || !isFit(pair[1]) || !this.#isAllowed(pair, draft)) return false;
    draft.reason ??= "balance";
    this.#assignPair(draft, pair);
    return true;
  }

  /** Of a shard's two members, the one that holds fewer becomes its holder, once no copy has to move. */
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
      const lagOf = (site: Site): number => LAGS.indexOf(draft.copies.get(site));
      const next = leastOf(able, (a, b) => lagOf(a) - lagOf(b) || held.compare(a, b, draft.shard));
      if (next !== undefined) appoint(draft, next);
    }
    if (this.#situation.balances === "nothing" || drafts.some(({ reason }) => reason)) return;
    for (const draft of drafts) {
      const { holder, sites, copies } = draft;
      const other = sites.find((site) => site !== holder && copies.get(site) === "whole");
      if (holder && other && canServe(other) && held.isUneven(holder, other)) appoint(draft, other);
    }
  }

  /** The pairs of that site with each member that could get a copy. */
  #pairsWith(kept: Site, draft: Draft): Pair[] {
    const first = this.#optionOf(kept, draft);
    return this.#staying
      .filter((site) => !draft.sites.includes(site))
      .map((site): Pair => [first, this.#optionOf(site, draft)])
      .filter((pair) => this.#isAllowed(pair, draft));
  }

  #isAllowed(pair: Pair, draft: Draft): boolean {
    return !this.#situation.areHoldersFixed || hasHolder(pair, draft);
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

/** By how long such a copy takes to become current. */
const LAGS = ["whole", "partial", undefined] as const;

function hasHolder(pair: Pair, { holder }: Draft): boolean {
  return pair.some(({ site }) => site === holder);
}

function canServe({ mayHold, isSilent }: Site): boolean {
  return mayHold && !isSilent;
}

/** The safest pair, and of those the least loaded. */
function bestOf(pairs: readonly Pair[], shard: number): Pair | undefined {
  const loadOf = ([a, b]: Pair): number => a.load / a.site.weight + b.load / b.site.weight;
  const lotsOf = ([a, b]: Pair): number => lotOf(a.site, shard) + lotOf(b.site, shard);
  return leastOf(
    pairs,
    (a, b) => compareRisks(a, b)?.order ?? (loadOf(a) - loadOf(b) || lotsOf(a) - lotsOf(b)),
  );
}
