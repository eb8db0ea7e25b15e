// Computes this holder's placement plan, and decides when to recompute it.
//
// Invariant: a change that affects one of this holder's shards triggers a new plan immediately. All other changes are
// batched into one plan, because every holder receives them.

import type { StoreContext } from "../context/store-context.js";
import type { Copy } from "../copy/copy.js";
import type { Site } from "../model/site.js";
import { BalanceClock } from "../placement/balance-clock.js";
import { type Exposure, exposureOf } from "../placement/outgoing.js";
import type { OwnRoom } from "../placement/own-room.js";
import type { ShardPlan, ShardState, Situation } from "../placement/plan.js";
import { planOf } from "../placement/plan.js";
import type { ShardTargets } from "../placement/shard-targets.js";
import type { Survey } from "../placement/sites.js";
import { changedSites, FEW_HOLDERS, surveyOf, withoutSilence } from "../placement/sites.js";
import type { RemoteCopies } from "./remote-copies.js";

/** A store below this size is rebalanced at once, without waiting for the holders to stay unchanged for a minute. */
const SMALL_STORE_BYTES = 1_024 * 1_024;
/**
 * The minimum interval between two computations of the shard placement plan, unless a change affects this holder's own
 * shards: `perPairMs` times the square of the number of holders, up to `mostMs`. It is quadratic because each
 * additional holder both makes a plan more expensive and computes plans itself. While shards move, the
 * interval is at least `whileMovingMs`, because nearly all changes are then steps of the present plan.
 */
const PAUSE = { perPairMs: 15, mostMs: 5_000, whileMovingMs: 1_000 };

type Context = Pick<StoreContext, "mesh" | "directory" | "shardCount" | "silence" | "timers">;

/** A shard that this member has claimed, as seen by the code that plans shard moves. */
export interface MovableShard {
  readonly copy: Copy;
  readonly jobs: { readonly suspendedResyncs: { readonly hasNearlyWhole: boolean } };
  /** The state of the shard's replication to its backups. Undefined while the shard is closed. */
  readonly remotes: RemoteCopies | undefined;
}

/** The parts of the holder's state from which the shard placement plan is computed. */
export interface PlanningParts {
  readonly held: ReadonlyMap<number, MovableShard>;
  readonly targets: ShardTargets;
  readonly room: OwnRoom;
}

/** A placement plan for all shards, and the inputs from which it was computed. */
export interface Plan {
  readonly survey: Survey;
  readonly situation: Situation;
  readonly shards: readonly ShardPlan[];
  /**
   * For each shard that was open at this member when the plan was computed, the holders that had announced a copy of it
   * in the registry.
   */
  readonly listers: WeakMap<RemoteCopies, readonly string[]>;
}

/** Caches and recomputes one holder's plan of where each shard's copies should be. */
export class Planning {
  readonly #context: Context;
  readonly #parts: PlanningParts;
  readonly #balanceClock = new BalanceClock();
  #plan: Plan | undefined;
  #madeAtMs = 0;
  #hasChanges = true;
  #haveMembersChanged = false;

  constructor(context: Context, parts: PlanningParts) {
    this.#context = context;
    this.#parts = parts;
    context.timers.on("plan", () => this.onNews());
  }

  onNews(): void {
    this.#hasChanges = true;
  }

  /** Called when this member holds no shards, and so has nothing to rebalance. */
  onIdle(): void {
    this.#balanceClock.onBalanced();
  }

  onMemberChanged(): void {
    this.#hasChanges = true;
    this.#haveMembersChanged = true;
  }

  /**
   * Whether the placement plan should be recomputed: its inputs have changed, and the minimum interval since the last
   * plan has passed. If the interval has not passed, sets a timer for its end.
   */
  isDue(now: number): boolean {
    if (!this.#hasChanges) return false;
    const count = this.#plan?.survey.sites.size ?? 0;
    const pauseMs = Math.min(PAUSE.mostMs, PAUSE.perPairMs * count * count);
    const leastMs = this.#context.directory.isMoving ? PAUSE.whileMovingMs : 0;
    const dueAtMs = this.#madeAtMs + Math.max(leastMs, pauseMs);
    if (now < dueAtMs) this.#context.timers.setIfEarlier("plan", dueAtMs);
    return now >= dueAtMs;
  }

  planAt(now: number): Plan {
    const plan = this.#plan;
    const fresh = this.#haveMembersChanged ? surveyOf(this.#context, now) : undefined;
    this.#haveMembersChanged = false;
    if (plan && !this.isDue(now) && this.#isValidForOwnShards(plan, fresh ?? plan.survey))
      return plan;
    this.#hasChanges = false;
    this.#madeAtMs = now;
    this.#plan = this.#make(fresh ?? surveyOf(this.#context, now), now);
    return this.#plan;
  }

  /**
   * Returns a shard's holder and copies, as input for the placement plan. A hand-over in progress is treated as if it
   * had already completed. For its own shards, this member uses local state, which is more recent than the registry.
   */
  stateOf(shard: number, { sites, own }: Survey): ShardState {
    const { directory } = this.#context;
    const { held, targets } = this.#parts;
    const remotes = held.get(shard)?.remotes;
    const target = targets.targetOf(shard) ?? (remotes ? own.address : directory.holderOf(shard));
    const listings = directory.copiesOf(shard);
    const copies = new Map<Site, "whole" | "partial">();
    for (const address of [target ?? "", ...listings.keys(), ...(remotes?.chosenBackups ?? [])]) {
      const site = sites.get(address);
      if (site === undefined || remotes?.hasReleased(address) === true) continue;
      const state = remotes?.isInSync(address) ? "current" : listings.get(address)?.state;
      copies.set(site, (state ?? "partial") === "partial" ? "partial" : "whole");
    }
    return { holder: sites.get(target ?? ""), copies };
  }

  /**
   * Computes how many shards would be lost if a deploy killed all older holders together. It reads the holders' current
   * state, because the cached placement plan may predate the newest member.
   */
  exposureAt(now: number): Exposure {
    const survey = surveyOf(this.#context, now);
    return exposureOf(this.#situationOf(withoutSilence(survey), "nothing"));
  }

  #situationOf(survey: Survey, balances: Situation["balances"]): Situation {
    const { shardCount } = this.#context;
    return {
      sites: [...survey.sites.values()],
      shards: Array.from({ length: shardCount }, (_, shard) => this.stateOf(shard, survey)),
      balances,
      isSmall: this.#isSmall,
    };
  }

  get #isSmall(): boolean {
    return this.#parts.room.storeBytes < SMALL_STORE_BYTES;
  }

  #make(survey: Survey, now: number): Plan {
    const { timers } = this.#context;
    const { held, room } = this.#parts;
    const clock = this.#balanceClock;
    // Rebalance at once if the store is small, or if the holders have started together. Otherwise the last member to
    // start would serve nothing for a minute.
    const isEager = this.#isSmall || survey.isJointStart;
    clock.onSites([...survey.sites.values()], now, room.isTight);
    const situation = this.#situationOf(survey, clock.scopeAt(now, isEager));
    const shards = planOf(situation);
    if (situation.balances === "copies" && !shards.some(({ reason }) => reason)) clock.onBalanced();
    timers.set("plan", Math.min(survey.validUntilMs, clock.nextChangeAfter(now)));
    const listers = new WeakMap<RemoteCopies, string[]>();
    for (const [shard, { remotes }] of held)
      if (remotes !== undefined) listers.set(remotes, this.#listersOf(shard));
    return { survey, situation, shards, listers };
  }

  #listersOf(shard: number): string[] {
    const { directory } = this.#context;
    return [...directory.copiesOf(shard).keys()].filter((at) => directory.holders.has(at));
  }

  #isValidForOwnShards(plan: Plan, survey: Survey): boolean {
    const changed = changedSites(plan.survey, survey);
    // With few holders, discard the cached plan whenever any holder changes, because such a change affects nearly every
    // shard.
    if (changed.size > 0 && survey.sites.size <= FEW_HOLDERS) return false;
    for (const [shard, { remotes }] of this.#parts.held) {
      if (remotes === undefined) continue;
      const { sites, holder } = plan.shards[shard] as ShardPlan;
      // A shard that has arrived as planned needs no new plan.
      const listers = plan.listers.get(remotes) ?? (holder === plan.survey.own ? [] : undefined);
      if (listers === undefined) return false;
      const { copies } = plan.situation.shards[shard] as ShardState;
      const known = [...sites, ...copies.keys()].map(({ address }) => address);
      const isNew = (address: string): boolean =>
        !known.includes(address) && !listers.includes(address);
      if (this.#listersOf(shard).some(isNew)) return false;
      const isMakeshift = sites.length < 2 || sites.some((site) => !site.mayHold || site.isSilent);
      if (isMakeshift ? changed.size > 0 : known.some((address) => changed.has(address)))
        return false;
    }
    return true;
  }
}
