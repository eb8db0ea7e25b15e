// A store in each process of a random run. Its calls come in bursts around the faults, and are excused only as
// docs/start/guarantees.md excuses them.

import { GossipError } from "../../base/core/errors.js";
import { randomIndex } from "../../base/core/random.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import { keyHashOf } from "../../routing/core/owner-set.js";
import type { FaultKind, StepObserver } from "../../simulator/world/observers.js";
import type { SimProcess } from "../../simulator/world/processes.js";
import type { SimPeer } from "../../simulator/world/sim-peer.js";
import type { Store } from "../../store/store.js";
import type { StoreMember } from "../../store/store-member.js";
import { KeyHistory } from "../checkers/key-history.js";
import type { ApplicationsContext } from "./applications.js";

const NAME = "sessions";
const SHARD_COUNT = 3;
const KEYS = 5;
const CALM_CALLS = 30;
const BURST_CALLS = 6;
const BURST_MS = 300;
const MOST_CALLS = 300;
/** After a split the copies are merged within this time. After a pause the member is listed again. */
const HEALED_MS = 3_000;
const SETTLED_WITHIN_MS = 60_000;
const LOOK_MS = 500;
const KILLS: ReadonlySet<FaultKind> = new Set(["crash", "kill-host", "restart"]);
const STANDSTILLS: ReadonlySet<FaultKind> = new Set(["pause", "sleep", "block"]);
const CLOCK_FAULTS: ReadonlySet<FaultKind> = new Set(["sleep", "jump-clock", "drift-clock"]);

interface Application {
  readonly sim: SimPeer;
  readonly store: Store;
  readonly member: StoreMember;
  /** When it last stood still as the only incident. Others may overlook it without a split. */
  stoodStillAtMs: number;
  /** When it last knew of no other holder. */
  aloneAtMs: number;
  /** When it last ran with its messages blocked, which cuts it off. */
  blockedAtMs: number;
}

/** The stores of all processes. */
export class StoreApplications implements StepObserver {
  readonly #context: ApplicationsContext;
  readonly #history = new KeyHistory();
  readonly #applications = new Map<SimPeer, Application>();
  readonly #killed = new WeakSet<Application>();
  /** The adoption and the highest stamp of each copy, at the last look. */
  readonly #stamps = new WeakMap<object, { readonly round: number; readonly stamp: number }>();
  #splitAtMs = Number.NEGATIVE_INFINITY;
  #endedAtMs = Number.NEGATIVE_INFINITY;
  #hasWrongClocks = false;
  #calls = 0;
  #isOver = false;

  constructor(context: ApplicationsContext) {
    this.#context = context;
    this.#schedule(CALM_CALLS, context.endMs);
  }

  onStart(sim: SimPeer): void {
    if (sim.native === undefined || this.#isOver) return;
    const onError = (): void => {
      if (sim.isLeaving) this.#history.excusedUntilMs = this.#nowMs;
    };
    const { stores } = sim.peer.runtime.features;
    const store = stores.open(NAME, { hold: this.#context.random() < 0.85, onError }, SHARD_COUNT);
    const [member, never] = [stores.members.get(NAME) as StoreMember, Number.NEGATIVE_INFINITY];
    const times = { stoodStillAtMs: never, aloneAtMs: never, blockedAtMs: never };
    this.#applications.set(sim, { sim, store, member, ...times });
  }

  onEnd(sim: SimPeer): void {
    const ended = this.#applications.get(sim);
    if (ended === undefined) return;
    this.#look();
    const isSafe =
      sim.isLeaving && !this.#killed.has(ended)
        ? ended.member.directory.hasTaker
        : this.#isWhole(ended);
    if (!isSafe || this.#isSplitSince(this.#nowMs)) this.#history.excusedUntilMs = this.#nowMs;
    this.#endedAtMs = this.#nowMs;
    this.#applications.delete(sim);
  }

  onStep(sim: SimPeer): void {
    const application = this.#applications.get(sim);
    if (application === undefined) return;
    const { holders } = application.member.directory;
    if (holders.size === Number(holders.has(sim.address))) application.aloneAtMs = this.#nowMs;
    this.#checkFence(application);
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    this.#hasWrongClocks ||= CLOCK_FAULTS.has(kind);
    for (const application of this.#applications.values()) {
      if (!processes.includes(application.sim)) continue;
      if (KILLS.has(kind)) this.#killed.add(application);
      if (!STANDSTILLS.has(kind)) continue;
      const isOnlyIncident = processes.length === 1 && this.#isWhole(application);
      application.stoodStillAtMs = isOnlyIncident ? this.#nowMs : Number.NEGATIVE_INFINITY;
    }
    this.#look();
    this.#schedule(BURST_CALLS, BURST_MS);
  }

  onMemberEvent(_observer: SimPeer, { type }: MemberEvent): void {
    if (type !== "member-failed" && type !== "member-joined") return;
    this.#look();
    if (this.#splitAtMs === this.#nowMs || type === "member-failed") this.#schedule(2, BURST_MS);
  }

  /** In a calm cluster with a holder, the store gets ready, and every key has its latest value. */
  async checkAndStop(): Promise<void> {
    const { sim, violate } = this.#context;
    const reader = [...this.#applications.values()].find(
      ({ sim }) => !sim.isLeaving && !sim.hasYielded,
    );
    let isDone = reader?.member.directory.hasTaker !== true;
    const readAll = async (application: Application): Promise<void> => {
      await application.store.ready();
      await Promise.all(this.#history.keys.map((key) => this.#read(application, key)));
      isDone = true;
    };
    if (reader !== undefined && !isDone) readAll(reader).catch(() => {});
    for (let ms = 0; ms < SETTLED_WITHIN_MS && !isDone; ms += LOOK_MS)
      await sim.runForAsync(LOOK_MS);
    if (!isDone)
      violate("store", `the store of ${reader?.sim.address} is not ready, or does not answer`);
    // The epilogue has no promises, which a leave with a store needs.
    this.#isOver = true;
    for (const { sim } of this.#applications.values()) sim.peer.runtime.features.stores.stop();
    this.#applications.clear();
  }

  get #nowMs(): number {
    return this.#context.sim.nowMs;
  }

  #schedule(count: number, withinMs: number): void {
    const { sim, random, untilMs } = this.#context;
    for (let left = count; left > 0; left -= 1) {
      sim.after(random() * withinMs, () => {
        const all = [...this.#applications.values()];
        const actor = all[randomIndex(Math.max(1, all.length), random)];
        if (sim.nowMs > untilMs + HEALED_MS || this.#calls >= MOST_CALLS) return;
        actor?.sim.host.work(0, () => {
          this.#act(actor).catch((error: unknown) => {
            if (!(error instanceof GossipError)) throw error;
          });
        });
      });
    }
  }

  async #act(actor: Application): Promise<void> {
    const { random } = this.#context;
    this.#calls += 1;
    const [draw, startMs, text] = [random(), this.#nowMs, `write-${this.#calls}`];
    const isNew = draw < 0.25;
    const key = isNew ? text : `key-${randomIndex(KEYS, random)}`;
    this.#look();
    if (draw >= 0.75) return await this.#read(actor, key);
    if (draw >= 0.7) return void (await actor.store.touch(key, 3_600_000));
    if (draw >= 0.5) {
      this.#history.onIncrement();
      const { value } = await actor.store.increment("counter");
      this.#look();
      return this.#report(
        this.#history.onCount(value, startMs, this.#nowMs, this.#splitAtMs + HEALED_MS),
      );
    }
    const write = this.#history.onWrite(key, draw < 0.42 ? text : undefined, startMs);
    await (write.value === undefined ? actor.store.delete(key) : actor.store.set(key, text));
    write.endMs = this.#nowMs;
    this.#look();
    if (isNew) this.#checkCopies(key, startMs);
  }

  async #read(reader: Application, key: string): Promise<void> {
    const startMs = this.#nowMs;
    const value = await reader.store.get(key);
    this.#look();
    const mayBeStale = this.#isSplitSince(startMs) || reader.blockedAtMs + HEALED_MS >= startMs;
    this.#report(this.#history.onRead(key, value, startMs, mayBeStale));
  }

  /** An acknowledged write is at two members. */
  #checkCopies(key: string, startMs: number): void {
    const shard = keyHashOf(key) % SHARD_COUNT;
    const keepers = [...this.#applications.values()].filter(({ member }) =>
      member.core.copies.all.get(shard)?.copy.records.get(key),
    );
    const mayBeAlone = keepers.some(({ aloneAtMs }) => aloneAtMs >= startMs);
    if (keepers.length < 2 && !mayBeAlone && this.#endedAtMs < startMs)
      this.#report(`${key} was acknowledged while ${keepers.length} members had it`);
  }

  /** The fence: an adopted copy gets no write that its holder does not know. */
  #checkFence({ sim, member }: Application): void {
    for (const [shard, { copy, channel, holderEpoch, round }] of member.core.copies.all) {
      const before = this.#stamps.get(copy);
      this.#stamps.set(copy, { round, stamp: copy.highestStamp });
      if (channel === undefined || before?.round !== round || before.stamp === copy.highestStamp)
        continue;
      for (const other of this.#applications.values()) {
        const held = other.member.core.copies.all.get(shard);
        if (
          held?.holderEpoch === holderEpoch &&
          !held.channel &&
          held.copy.highestStamp < copy.highestStamp
        )
          this.#report(`${sim.address} has taken a write behind the back of its holder`);
      }
    }
  }

  /** Notes a split: a member with copies runs, and another that has copies or claims does not list it. */
  #look(): void {
    const all = [...this.#applications.values()];
    for (const application of all) {
      const { sim, member, stoodStillAtMs } = application;
      this.onStep(sim);
      if (sim.host.isBlocked) application.blockedAtMs = this.#nowMs;
      const isExcused = this.#nowMs - stoodStillAtMs < HEALED_MS;
      if (isStill(sim) && stoodStillAtMs > Number.NEGATIVE_INFINITY)
        application.stoodStillAtMs = this.#nowMs;
      if (member.core.copies.all.size === 0 || isExcused || (isStill(sim) && stoodStillAtMs > 0))
        continue;
      const overlooks = (other: Application): boolean =>
        hasShards(other) && !other.sim.peer.members().has(sim.address);
      if (all.some(overlooks)) this.#splitAtMs = this.#nowMs;
    }
    if (this.#hasWrongClocks && this.#isSplitSince(this.#nowMs))
      this.#history.excusedUntilMs = Infinity;
  }

  #isSplitSince(startMs: number): boolean {
    return this.#splitAtMs + HEALED_MS >= startMs;
  }

  /** Whether each shard has a holder and a backup that are up to date, and no other member stands still. */
  #isWhole(beside: Application): boolean {
    const all = [...this.#applications.values()];
    if (all.some((each) => each !== beside && isStill(each.sim))) return false;
    return Array.from({ length: SHARD_COUNT }).every((_, shard) => {
      const copies = all.flatMap(({ member }) => member.core.copies.all.get(shard) ?? []);
      const holderEpoch = copies.find(({ channel }) => channel === undefined)?.holderEpoch;
      return (
        copies.filter((local) => local.isCurrent && local.holderEpoch === holderEpoch).length > 1
      );
    });
  }

  #report(fault: string | undefined): void {
    if (fault !== undefined) this.#context.violate("store", fault);
  }
}

function hasShards({ member, sim }: Application): boolean {
  const isClaimed = (_: unknown, shard: number): boolean =>
    member.directory.claimOf(shard, sim.address) !== undefined;
  return member.core.copies.all.size > 0 || Array.from({ length: SHARD_COUNT }).some(isClaimed);
}

function isStill({ host }: SimPeer): boolean {
  return host.isPaused || host.isAsleep || host.isBlocked;
}
