// Carries out the plan for the shards that this member holds: it chooses their backups, and names their successors.

import type { LocalCopies } from "../backup/local-copies.js";
import type { HolderNotice } from "../cluster/holder-notice.js";
import type { StoreContext } from "../cluster/store-context.js";
import type { Copy } from "../copy/copy.js";
import { BalanceClock } from "../placement/balance-clock.js";
import { probationNoticeOf } from "../placement/hashed-probation.js";
import { nextStep } from "../placement/move-step.js";
import { OwnNotice } from "../placement/own-notice.js";
import { OwnRoom } from "../placement/own-room.js";
import type { ShardPlan, ShardState, Situation } from "../placement/plan.js";
import { planOf } from "../placement/plan.js";
import type { Site } from "../placement/risks.js";
import type { ShardTargets } from "../placement/shard-targets.js";
import type { Survey } from "../placement/sites.js";
import { isNewMember, surveyOf } from "../placement/sites.js";
import type { ShardReplicas } from "./shard-replicas.js";

const MIB = 1_024 * 1_024;
/** Below this size, a store is balanced at once. */
const SMALL_STORE_BYTES = MIB;
/** A further copy begins while less than this is on its way. Writes to such a shard wait for two members. */
const COPYING_BYTES = { forSafety: 16 * MIB, forBalance: MIB };
/** The moves of other holders matter little to this one, so many of them share a plan. */
const REPLAN_MS = 100;
/** A store can grow a lot between two sweeps. */
const NOTABLE_GROWTH = 1.03;

type Context = Pick<
  StoreContext,
  | "mesh"
  | "registry"
  | "directory"
  | "shardCount"
  | "rules"
  | "shortage"
  | "silence"
  | "timers"
  | "usage"
>;

/** A shard that this member claims. */
export interface MovableShard {
  readonly copy: Copy;
  /** Undefined while the shard is closed. */
  readonly replicas: ShardReplicas | undefined;
}

/** The moves of one holder. */
export class Mover {
  readonly #context: Context;
  readonly #copies: LocalCopies;
  readonly #held: ReadonlyMap<number, MovableShard>;
  readonly #targets: ShardTargets;
  readonly #notice: OwnNotice;
  readonly #room: OwnRoom;
  readonly #balanceClock = new BalanceClock();
  #survey: Survey | undefined;
  #isPlanDue = true;
  #hasOtherNews = false;
  #measuredBytes = 0;

  constructor(
    context: Context,
    copies: LocalCopies,
    held: ReadonlyMap<number, MovableShard>,
    targets: ShardTargets,
  ) {
    this.#context = context;
    this.#copies = copies;
    this.#held = held;
    this.#targets = targets;
    this.#notice = new OwnNotice(context);
    this.#room = new OwnRoom(context);
    context.timers.on("plan", () => this.replan());
  }

  /** A member, or a shard of this one, has changed. */
  replan(): void {
    this.#isPlanDue = true;
  }

  /** Another holder's shards or its notice have changed. */
  replanSoon(): void {
    this.#hasOtherNews = true;
  }

  /** Announces what only this member knows of itself. */
  describeSelf(now: number): void {
    const { isNearlyFull } = this.#room;
    const whole = [...this.#copies.all.values()].filter(({ copy }) => copy.versions.isComplete);
    const sizes = whole.map(({ copy }) => copy.bytes);
    this.#measuredBytes = this.#context.usage.recordBytes;
    this.#notice.change(
      { isNew: isNewMember(this.#context, now), room: this.#room.measure(sizes, now) },
      now,
    );
    this.#isPlanDue ||= isNearlyFull !== this.#room.isNearlyFull;
  }

  update(now: number): void {
    const { directory, timers, usage } = this.#context;
    if (this.#hasOtherNews) timers.setIfEarlier("plan", now + REPLAN_MS);
    this.#hasOtherNews = false;
    if (this.#isPlanDue || usage.recordBytes > NOTABLE_GROWTH * this.#measuredBytes)
      this.describeSelf(now);
    if (!this.#isPlanDue) return;
    this.#isPlanDue = false;
    // Most members of a large cluster hold nothing.
    if (this.#held.size === 0 && directory.dialect.movesByCopy) {
      this.#notice.setProbation(undefined, now);
      return this.#notice.change({ silent: [], isMoving: false, successors: new Map() }, now);
    }
    const survey = this.#surveyAt(now);
    const { dueAtMs } = this.#balanceClock;
    timers.set("plan", Math.min(survey.validUntilMs, dueAtMs > now ? dueAtMs : Infinity));
    const situation = this.#situationOf(survey, now);
    const plan = planOf(situation);
    if (situation.isBalancing && plan.every(({ reason }) => reason === undefined))
      this.#balanceClock.onBalanced();
    this.#notice.change(this.#carryOut(plan, situation, survey), now);
  }

  #surveyAt(now: number): Survey {
    const { directory } = this.#context;
    const survey = surveyOf(this.#context, this.#survey, now);
    const sites = [...survey.sites.values()];
    this.#survey = survey;
    this.#notice.change(
      { silent: sites.filter(({ isSilent }) => isSilent).map(({ address }) => address) },
      now,
    );
    this.#balanceClock.onSites(sites, now);
    const isHashed = !directory.dialect.movesByCopy;
    this.#notice.setProbation(
      isHashed ? probationNoticeOf(directory, survey.own, sites) : undefined,
      now,
    );
    return survey;
  }

  #situationOf(survey: Survey, now: number): Situation {
    const { directory, shardCount } = this.#context;
    const { storeBytes, isNearlyFull } = this.#room;
    const needsNoQuiet = storeBytes < SMALL_STORE_BYTES || isNearlyFull || survey.isJointStart;
    return {
      sites: [...survey.sites.values()],
      shards: Array.from({ length: shardCount }, (_, shard) => this.#stateOf(shard, survey)),
      isBalancing: needsNoQuiet || now >= this.#balanceClock.dueAtMs,
      areHoldersFixed: !directory.dialect.movesByCopy,
    };
  }

  /** A move that has begun counts as made. Of its own shards, this member knows more than the registry. */
  #stateOf(shard: number, { sites, own }: Survey): ShardState {
    const { directory } = this.#context;
    const replicas = this.#held.get(shard)?.replicas;
    const target =
      this.#targets.targetOf(shard) ?? (replicas ? own.address : directory.holderOf(shard));
    const listings = directory.copiesOf(shard);
    const copies = new Map<Site, "whole" | "partial">();
    for (const address of [target ?? "", ...listings.keys(), ...(replicas?.chosenBackups ?? [])]) {
      const site = sites.get(address);
      if (site === undefined || replicas?.hasReleased(address) === true) continue;
      const state = replicas?.isInSync(address) ? "current" : listings.get(address)?.state;
      copies.set(site, (state ?? "partial") === "partial" ? "partial" : "whole");
    }
    return { holder: sites.get(target ?? ""), copies };
  }

  #carryOut(
    plans: readonly ShardPlan[],
    { shards }: Situation,
    { sites, own }: Survey,
  ): Partial<HolderNotice> {
    const successors = new Map(this.#notice.current.successors);
    for (const shard of successors.keys()) if (!this.#held.has(shard)) successors.delete(shard);
    let copyingBytes = 0;
    for (const held of this.#held.values()) copyingBytes += copyingBytesOf(held);
    let isMoving = false;
    for (const [shard, held] of this.#held) {
      const { replicas } = held;
      if (replicas === undefined) continue;
      const plan = plans[shard] as ShardPlan;
      const limit = COPYING_BYTES[plan.reason === "balance" ? "forBalance" : "forSafety"];
      const { backups, successor } = nextStep(plan, {
        own,
        copies: (shards[shard] as ShardState).copies,
        backups: replicas.chosenBackups.flatMap((address) => sites.get(address) ?? []),
        isInSync: ({ address }) => replicas.isInSync(address),
        mayCopy: copyingBytes < limit,
      });
      copyingBytes -= copyingBytesOf(held);
      replicas.chooseBackups(backups.map(({ address }) => address));
      copyingBytes += copyingBytesOf(held);
      if (successor === undefined) successors.delete(shard);
      else successors.set(shard, successor.address);
      isMoving ||=
        backups.length > 1 ||
        plan.holder !== own ||
        backups.some((site) => !plan.sites.includes(site));
    }
    return { isMoving: isMoving || successors.size > 0, successors };
  }
}

function copyingBytesOf({ copy, replicas }: MovableShard): number {
  return replicas?.isCopying === true ? copy.bytes : 0;
}
