// Runs a store in each process of a random simulation, and makes bursts of calls to it around the times of the faults.
// A lost write or a stale result is accepted only in the cases that docs/start/guarantees.md allows.

import { GossipError } from "../../../src/base/core/errors.js";
import { randomIndex } from "../../../src/base/core/random.js";
import type { MemberEvent } from "../../../src/membership/core/table/member.js";
import { outagesOf } from "../../../src/peer/member-warnings.js";
import { keyHashOf } from "../../../src/routing/core/owner-set.js";
import type { FaultKind, StepObserver } from "../../../src/simulator/world/observers.js";
import type { SimProcess } from "../../../src/simulator/world/processes.js";
import type { SimDisk } from "../../../src/simulator/world/sim-disk.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Store } from "../../../src/store/store.js";
import type { StoreMember } from "../../../src/store/store-member.js";
import { KeyHistory } from "../checkers/key-history.js";
import * as model from "../checkers/key-model.js";
import type { ApplicationsContext } from "./applications.js";

const NAME = "sessions";
const SHARD_COUNT = 3;
const KEYS = 5;
const COUNTER = "counter";
const CALM_CALLS = 30;
const BURST_CALLS = 6;
const BURST_MS = 300;
const MOST_CALLS = 300;
/** Within this time, two histories that have met are merged, and a member that has resumed is listed again. */
const HEALED_MS = 3_000;
const SETTLED_WITHIN_MS = 60_000;
/** The default of `recoveryMs`, for which a shard may wait for a lost holder. */
const RECOVERY_MS = 120_000;
const LOOK_MS = 500;
const KILLS: ReadonlySet<FaultKind> = new Set(["crash", "kill-host", "restart"]);

interface Application {
  readonly sim: SimPeer;
  readonly store: Store;
  readonly member: StoreMember;
  /** The latest time at which this process knew of no other holder of the store. */
  aloneAtMs: number;
  /** The latest time at which this process was running, but all its network traffic was blocked. */
  blockedAtMs: number;
}

/** Runs a store in every native peer of a random simulation, makes calls to it, and checks their results. */
export class StoreApplications implements StepObserver {
  readonly #context: ApplicationsContext;
  readonly #histories = new Map<string, KeyHistory>();
  /** The key to which each value was written. */
  readonly #keysByValue = new Map<unknown, string>();
  readonly #applications = new Map<SimPeer, Application>();
  readonly #killed = new WeakSet<Application>();
  /**
   * The state of each shard copy at the previous check that fencing works. `round` numbers the latest takeover of the
   * copy by a holder (an `adopt` frame). `stamp` is the copy's highest write timestamp.
   */
  readonly #stamps = new WeakMap<object, { readonly round: number; readonly stamp: number }>();
  /** The disks on which ended processes have held the store, or kept its journal. */
  readonly #formerDisks = new Set<SimDisk>();
  #endedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The checker tolerates the loss of writes that began up to this time, because an incident occurred for which the
   * store's guarantees permit data loss. Such writes may be lost, or may be overridden by older writes.
   */
  #excusedUntilMs = Number.NEGATIVE_INFINITY;
  #increments = 0;
  #calls = 0;
  #isOver = false;

  constructor(context: ApplicationsContext) {
    this.#context = context;
    this.#schedule(CALM_CALLS, context.endMs);
  }

  onStart(sim: SimPeer): void {
    if (sim.native === undefined || this.#isOver) return;
    const onError = (): void => {
      if (sim.isLeaving) this.#excuseUntil(this.#nowMs);
    };
    const { stores } = sim.peer.runtime.features;
    const store = stores.open(NAME, { hold: this.#context.random() < 0.85, onError }, SHARD_COUNT);
    const [member, never] = [stores.members.get(NAME) as StoreMember, Number.NEGATIVE_INFINITY];
    const times = { aloneAtMs: never, blockedAtMs: never };
    this.#applications.set(sim, { sim, store, member, ...times });
  }

  onEnd(sim: SimPeer): void {
    const ended = this.#applications.get(sim);
    if (ended === undefined) return;
    this.#noteExceptions();
    const isSafe =
      sim.isLeaving && !this.#killed.has(ended)
        ? ended.member.directory.hasTaker
        : this.#isFullyReplicated(ended);
    if (!isSafe) this.#excuseUntil(this.#nowMs);
    if (ended.member.role === "holder" || ended.member.journal) this.#formerDisks.add(sim.files);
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
    for (const application of this.#applications.values())
      if (KILLS.has(kind) && processes.includes(application.sim)) this.#killed.add(application);
    this.#noteExceptions();
    this.#schedule(BURST_CALLS, BURST_MS);
  }

  onMemberEvent(_observer: SimPeer, { type }: MemberEvent): void {
    if (type !== "member-failed" && type !== "member-joined") return;
    this.#noteExceptions();
    if (type === "member-failed") this.#schedule(2, BURST_MS);
  }

  /**
   * Runs the final checks after the cluster has settled, and then stops all stores. If any member is willing to hold
   * shards, the store must become ready, and needs an operator only if a holder is lost. The calls to each key must be linearizable.
   */
  async checkAndStop(): Promise<void> {
    const { sim, violate } = this.#context;
    const reader = this.#applications.values().find(({ sim }) => !sim.isLeaving && !sim.hasYielded);
    let isDone = reader?.member.directory.hasTaker !== true;
    const readAll = async (application: Application): Promise<void> => {
      await application.store.ready();
      await Promise.all(Array.from(this.#histories.keys(), (key) => this.#read(application, key)));
      isDone = true;
    };
    if (reader !== undefined && !isDone) readAll(reader).catch(() => {});
    const isHolderLost = this.#isHolderLost;
    const withinMs = SETTLED_WITHIN_MS + (isHolderLost ? RECOVERY_MS : 0);
    for (let ms = 0; ms < withinMs && !isDone; ms += LOOK_MS) {
      if (isHolderLost) this.#acceptOldCopies();
      await sim.runForAsync(LOOK_MS);
    }
    if (!isDone) {
      const { address, peer } = (reader as Application).sim;
      const reasons = outagesOf(peer.runtime.features).join("; ");
      violate("store", `the store of ${address} is not ready, or does not answer. ${reasons}`);
    }
    for (const [key, history] of this.#histories) {
      const violation = history.violation();
      if (violation !== undefined) this.#report(`${key} ${violation}`);
    }
    // Stop the stores before the simulation's final phase, which runs synchronously. A peer with a store needs promises
    // to settle in order to leave, and they cannot settle in that phase.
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
    const { store } = actor;
    const [draw, startMs, value] = [random(), this.#nowMs, this.#calls];
    const isNew = draw < 0.25;
    const key = isNew ? `write-${value}` : `key-${randomIndex(KEYS, random)}`;
    this.#noteExceptions();
    if (draw >= 0.75) await this.#read(actor, key);
    else if (draw >= 0.7)
      await this.#record(actor, key, model.touch(Infinity), store.touch(key, Infinity));
    else if (draw >= 0.5) await this.#increment(actor);
    else if (draw >= 0.42) await this.#record(actor, key, model.remove, store.delete(key));
    else {
      this.#keysByValue.set(value, key);
      await this.#record(actor, key, model.set(value), store.set(key, value));
      if (isNew) this.#checkCopies(key, startMs);
    }
  }

  /**
   * Increments the counter, and checks that no increment was applied twice. That must hold under every kind of fault.
   */
  async #increment(actor: Application): Promise<void> {
    this.#increments += 1;
    const answer = actor.store.increment(COUNTER).then(({ value }) => value);
    const count = await this.#record(actor, COUNTER, model.increment(1), answer);
    if (count > this.#increments)
      this.#report(`the counter is ${count} after ${this.#increments} increments`);
  }

  /**
   * Reads a key, and checks that the value was actually written to that key. That must hold under every kind of fault.
   */
  async #read(reader: Application, key: string): Promise<void> {
    const value = await this.#record(reader, key, model.read("get"), reader.store.get(key));
    if (key !== COUNTER && value !== undefined && this.#keysByValue.get(value) !== key)
      this.#report(`${key} has the value ${value}, which nobody wrote to it`);
  }

  /**
   * Records a call in its key's history. A call that fails is recorded without an end, so it may take effect at any
   * later time.
   */
  async #record<Result>(
    caller: Application,
    key: string,
    operation: model.KeyOperation,
    answer: Promise<Result>,
  ): Promise<Result> {
    const startMs = this.#nowMs;
    const history = this.#histories.get(key) ?? new KeyHistory(() => this.#nowMs);
    this.#histories.set(key, history);
    const end = history.begin(caller.sim.name, operation);
    const result = await answer;
    this.#noteExceptions();
    const isExcused = startMs <= this.#excusedUntilMs;
    end({ result, isStale: isExcused || caller.blockedAtMs + HEALED_MS >= startMs });
    if (isExcused) history.onLoss();
    return result;
  }

  /** Whether a former holder is gone for good, or has returned with another disk. */
  get #isHolderLost(): boolean {
    const present = Array.from(this.#applications.keys(), ({ files }) => files);
    return [...this.#formerDisks].some((disk) => !present.includes(disk));
  }

  /** Does what the error of a closed shard asks an operator to do. The accepted copies may lack any earlier write. */
  #acceptOldCopies(): void {
    const closed = this.#applications
      .values()
      .find(({ member }) => member.outage?.includes("accept-old"));
    if (closed === undefined) return;
    this.#excuseUntil(this.#nowMs);
    closed.store.acceptOldCopies().catch(() => {});
  }

  #excuseUntil(untilMs: number): void {
    this.#excusedUntilMs = Math.max(this.#excusedUntilMs, untilMs);
    for (const history of this.#histories.values()) history.onLoss();
  }

  /**
   * Checks that an acknowledged write of `key` is stored at two or more members. The check is skipped if, since the
   * write began at `startMs`, a process has ended or a member with the key knew of no other holder.
   */
  #checkCopies(key: string, startMs: number): void {
    const shard = keyHashOf(key) % SHARD_COUNT;
    const keepers = [...this.#applications.values()].filter(({ member }) =>
      member.core.copies.all.get(shard)?.copy.records.get(key),
    );
    const mayBeAlone = keepers.some(({ aloneAtMs }) => aloneAtMs >= startMs);
    if (keepers.length < 2 && !mayBeAlone && this.#endedAtMs < startMs)
      this.#report(`${key} was acknowledged while ${keepers.length} members had it`);
  }

  /**
   * Checks fencing. After a shard's holder has taken control of another member's copy of the shard, that copy must not
   * accept any write that the holder does not have.
   */
  #checkFence({ sim, member }: Application): void {
    for (const [shard, { copy, channel, holderEpoch, round = 0 }] of member.core.copies.all) {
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

  /** Notes the blocked members, and whether two sides have each begun the store before they met. */
  #noteExceptions(): void {
    const all = [...this.#applications.values()];
    for (const application of all) {
      this.onStep(application.sim);
      if (application.sim.host.isBlocked) application.blockedAtMs = this.#nowMs;
    }
    const origins = new Set(all.flatMap(({ member }) => member.side.list?.origin ?? []));
    if (origins.size > 1) this.#excuseUntil(this.#nowMs + HEALED_MS);
  }

  /** Whether each shard has an up-to-date holder and backup, and no member other than `beside` is stalled. */
  #isFullyReplicated(beside: Application): boolean {
    const all = [...this.#applications.values()];
    if (all.some((each) => each !== beside && isStalled(each.sim))) return false;
    // A holder that has gone on alone has the only copy of its writes, although its cut-off backup seems current.
    const { side, directory } = beside.member;
    if (side.goesOn && directory.holders.size < 2) return false;
    return Array.from({ length: SHARD_COUNT }).every((_, shard) => {
      const copies = all.flatMap(({ member }) => member.core.copies.all.get(shard) ?? []);
      const holderEpoch = copies.find(({ channel }) => channel === undefined)?.holderEpoch;
      return (
        copies.filter((local) => local.isCurrent && local.holderEpoch === holderEpoch).length > 1
      );
    });
  }

  #report(fault: string): void {
    this.#context.violate("store", fault);
  }
}

function isStalled({ host }: SimPeer): boolean {
  return host.isPaused || host.isAsleep || host.isBlocked;
}
