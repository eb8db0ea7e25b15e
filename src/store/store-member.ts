// This peer's part in one store: connects the store's state machine to the peer, and offers this member as a holder of
// the shards.

import type { GossipError } from "../base/core/errors.js";
import { thrownText } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import type { WaitOptions } from "../base/time/waits.js";
import { Waits } from "../base/time/waits.js";
import { groupText } from "../shards/shard-faults.js";
import type { ShardHost } from "../shards/shard-host.js";
import { afterInput } from "../transport/host/environment.js";
import type { Side } from "../voters/core/side.js";
import { ClosedShardsLog, warnOfLostWinners, whyClosed } from "./closed-shards.js";
import type { StoreHost, StoreRules } from "./core/context/store-context.js";
import type { StoreDirectory } from "./core/directory/store-directory.js";
import {
  HOLDERS_TABLE,
  MACHINES_TABLE,
  SHORT_TIMEOUTS_TABLE,
} from "./core/directory/store-directory.js";
import { SHORT_TIMEOUT_MS } from "./core/model/store-frames.js";
import { recoveryMsOf } from "./core/recovery/recovery-gate.js";
import { StoreCore } from "./core/store-core.js";
import { StoreDisk } from "./disk/store-disk.js";
import { waitForSeeds } from "./lone-start.js";
import { StoreCaller } from "./store-caller.js";
import { StoreFaults } from "./store-faults.js";
import { giveCopiesAway, heirCandidates, reportLastCopies } from "./store-leave.js";
import { StoreLoads } from "./store-loads.js";
import { agreedWhenFull, optionsConflict, settingsOf, textOfRules } from "./store-options.js";
import { acceptOldCopies, warnOfExposure, whenReady } from "./store-readiness.js";
import type { StoreState } from "./store-state.js";
import type { MemberContext } from "./stores-context.js";

/** A deploy waits for each new holder, which gets its copies only once it has a vote. */
const ADMISSION_MS = 3_000;
/**
 * A backup that has not answered for this long is replaced. `silenceMsOf` raises the limit if the failure detector
 * tolerates a longer stall.
 */
const SILENCE_MS = 500;

export function silenceMsOf({ stallMs }: Pick<MemberContext, "stallMs">): number {
  return Math.max(SILENCE_MS, stallMs);
}

/** The state and lifecycle of one store at this peer. */
export class StoreMember implements StoreState {
  readonly name: string;
  readonly subject: string;
  readonly rules: StoreRules = settingsOf({}, undefined);
  readonly shardCount: number;
  readonly logger: KindLogger;
  readonly core: StoreCore;
  readonly directory: StoreDirectory;
  readonly caller: StoreCaller;
  readonly loads: StoreLoads;
  readonly waits: Waits;
  readonly faults: StoreFaults;
  readonly side: Side;
  /**
   * This member's role in the store. A `holder` may hold shards. A `caller` only makes calls. An `heir` is a member
   * whose application has not opened the store: it only keeps shard copies until a holder takes them over. A
   * `retired` member has held a store that is no longer used.
   */
  role: "heir" | "caller" | "holder" | "retired" = "heir";
  stage: StoreState["stage"] = "running";
  opening: StoreState["opening"] = "with-peer";
  readonly #context: MemberContext;
  readonly #disk: StoreDisk | undefined;
  readonly #closedLog: ClosedShardsLog;
  #loading: Promise<void> | undefined;
  #host: ShardHost | undefined;
  /** The options as the application gave them. `rules.maxBytes` may change later, at all holders alike. */
  #ownOptions = "";
  /** A description of the conflict between the holders' options. Undefined while their options agree. */
  #optionsConflict: string | undefined;
  #haveHoldersChanged = false;
  #reviewedTakers: ReadonlySet<string> | undefined;

  constructor(context: MemberContext, directory: StoreDirectory, shardCount: number) {
    const { mesh, registry, environment, logger } = context;
    this.name = directory.name;
    this.subject = groupText(directory.group);
    this.shardCount = shardCount;
    this.logger = logger;
    this.directory = directory;
    this.#context = context;
    this.waits = new Waits(environment);
    this.faults = new StoreFaults(context, this.subject);
    this.#closedLog = new ClosedShardsLog(this, environment, logger);
    const { voters } = context;
    this.side = voters.sideOf(directory.group);
    voters.observe(directory.group, () => this.#onSideChanged());
    const host: StoreHost = {
      side: this.side,
      isDev: context.isDev,
      isCache: () => this.#isCache(),
      mesh: mesh.context,
      directory,
      rules: this.rules,
      shardCount,
      registry: {
        set: (...entry) => this.#announce(() => registry.core.set(...entry)),
        delete: (...entry) => registry.core.delete(...entry),
        hurry: (now) => registry.core.hurry(now),
      },
      silenceMs: silenceMsOf(context),
      patience: context.blockedMembers,
      guard: context.guard,
      noticeMs: context.noticeMs,
      wallClockMs: environment.wallClockMs,
      wake: () => mesh.run(() => {}, context.service),
      confirm: (...call) => (this.#host as ShardHost).confirm(...call),
      missesMembers: () =>
        registry.core.offers.some(
          ({ owner, generation }) => generation > mesh.context.membership.generationOf(owner),
        ),
      hasCrashed: (address, now) => voters.crashes.hasCrashed(address, now),
      isStalled: (now) => this.#host?.isStalled(now) !== false,
      isPaused: (shard, now) =>
        this.core.handoff?.pausesHolder === true || this.#host?.isPaused(shard, now) !== false,
      mayWriteAlone: () => context.standing().mayTakeOver,
      isSeeking: () => context.join.isSeeking,
      mayInherit: () => this.#mayInherit,
      hasUrgentMove: context.hasUrgentMove,
      afterInput: (call) => afterInput(environment, () => mesh.run(call, context.service)),
      report: (code, message) =>
        this.faults.reportLater(code, code === "STATE_LOST" ? this.#explainLoss(message) : message),
    };
    this.core = new StoreCore(host, context.leasePrefetch);
    this.caller = new StoreCaller(context, this);
    this.loads = new StoreLoads(environment, this);
    this.#disk = context.storeFolder && new StoreDisk(context.storeFolder, this);
  }

  get awaitedJournals(): number {
    const { awaitedCount } = this.core.gate;
    for (let shard = 0; awaitedCount > 0 && shard < this.shardCount; shard += 1) {
      const isHeld = this.directory.holderOf(shard) !== undefined;
      if (isHeld && this.directory.stateOf(shard) === "closed") return awaitedCount;
    }
    return 0;
  }

  /**
   * Whether this member holds a store that does not evict, and some shards of that store are still moving to a new
   * holder or backup.
   */
  get hasUrgentMove(): boolean {
    const { holder, shortage } = this.core;
    return holder !== undefined && !shortage.evicts && !this.directory.isAtRest(this.shardCount);
  }

  /** Why the store's calls fail until members return, or an operator acts. */
  get outage(): string | undefined {
    const reason = this.role === "heir" ? undefined : whyClosed(this);
    return reason && `${this.subject}: ${reason}`;
  }

  /** Other problems that need an operator. */
  get warnings(): string[] {
    const journalFault = this.journal?.fault;
    return [this.#optionsConflict, journalFault && `its journal ${journalFault}`].flatMap(
      (fault) => (fault ? `${this.subject}: ${fault}` : []),
    );
  }

  /**
   * The journal's status. It is not typed as `Journal`, because that class's declarations would force applications to
   * install Node's types.
   */
  get journal(): { readonly fault: string | undefined; readonly bytes: number } | undefined {
    return this.#disk?.journal;
  }

  get isLoading(): boolean {
    return this.role === "holder" && this.#host === undefined;
  }

  /**
   * Whether this member accepts the last copies of a leaving member. A new holder accepts them until all members know
   * that it takes shards, because until then the leaving member would not wait for it.
   */
  get #mayInherit(): boolean {
    if (this.role === "caller" || this.stage !== "running") return false;
    const { address } = this.#context;
    return !(this.directory.isAdmitted(address) && this.directory.hasWorked(address));
  }

  /**
   * Called when the application opens the store. If `isHolding` is set, this member starts to hold shards once it has
   * loaded the copies that an earlier process left on disk.
   */
  open(rules: StoreRules, isHolding: boolean): void {
    if (this.role === "holder") return;
    Object.assign(this.rules, rules);
    this.#ownOptions = textOfRules(rules);
    this.#context.voters.called.add(this.directory.group);
    this.role = isHolding ? "holder" : "caller";
    this.#context.join.fitInto(rules.timeoutMs);
    if (rules.timeoutMs < SHORT_TIMEOUT_MS)
      this.#announce(() =>
        this.#context.registry.set(SHORT_TIMEOUTS_TABLE, this.name, new Uint8Array()),
      );
    if (!isHolding) return;
    if (this.#disk !== undefined) return void this.#holdOnceLoaded(this.#disk);
    this.run((now) => this.core.gate.begin(0, now));
    this.#beginHolding();
  }

  /** Loads and announces the shard copies in the data directory. Repeated calls share one load. */
  async load(): Promise<void> {
    this.#loading ??= this.#disk?.load(this.rules.journal);
    await this.#loading;
  }

  run(call: (now: number) => void): void {
    this.#context.mesh.run(call);
  }

  async ready(options: WaitOptions): Promise<void> {
    await whenReady(this, this.#context, options);
    warnOfExposure(this, this.#context);
  }

  acceptOldCopies(options: WaitOptions): Promise<number> {
    return acceptOldCopies(this, this.#context, options);
  }

  onClaimChanged(shard: number, now: number): void {
    if (shard >= this.shardCount) return;
    this.core.onClaimChanged(shard, now);
    if (this.role === "holder") this.#closedLog.onShardsChanged();
    this.waits.checkSoon();
  }

  onCopiesChanged(shard: number): void {
    if (shard < this.shardCount) this.core.holder?.onCopiesChanged(shard);
    this.#host?.onChanged(shard);
    this.core.gate.onShardsChanged();
    this.waits.checkSoon();
  }

  /**
   * Called when the registry stops listing a member as a holder of this store, or stops listing one of that member's
   * shard copies.
   */
  onUnlisted(address: string, now: number): void {
    const status = this.#context.mesh.context.membership.statusOf(address);
    if (status !== "live" && status !== "left") this.core.missing.onFailed(address, now);
  }

  onPlacementChanged(): void {
    this.core.holder?.onMemberChanged();
    this.#context.registry.core.recheck();
    this.#host?.onChanged(undefined);
  }

  onNoticeChanged(address: string): void {
    const before = this.directory.noticeOf(address);
    this.directory.onNoticeChanged(address);
    const after = this.directory.noticeOf(address);
    for (const shard of [...before.successors.keys(), ...after.successors.keys()]) {
      if (before.successors.get(shard) === after.successors.get(shard)) continue;
      this.core.holder?.targets.onShardChanged(shard);
      this.#host?.onChanged(shard);
    }
    this.core.holder?.mover.planning.onNews();
    this.waits.checkSoon();
  }

  onShortagesChanged(): void {
    if (this.directory.onShortagesChanged()) this.onPlacementChanged();
  }

  /** Called when the set of holders, their willingness to hold shards, or the set of blocked members has changed. */
  onHoldersChanged(): void {
    this.waits.checkSoon();
    if (this.directory.setExclusion(this.#context.exclusionIn(this.directory))) {
      this.onPlacementChanged();
      this.#context.voters.onChanged(this.directory.group);
    }
    this.#haveHoldersChanged = true;
  }

  /** Without `hadOnlyOwnInput`, the member list, the registry or a link may have changed. */
  update(now: number, hadOnlyOwnInput: boolean): void {
    const { core } = this;
    if (!hadOnlyOwnInput || this.#haveHoldersChanged || core.needsReconcile) this.#reconcile(now);
    else if (!core.needsFlush) return;
    core.flush(now);
  }

  /**
   * If this member is the last holder, starts a journal and a backup at an heir, so that the keys survive a kill. The
   * platform may kill the process before `gracePeriodMs` has passed, as Docker does by default.
   */
  saveLastCopies(): void {
    if (this.role !== "holder" || this.stage !== "running") return;
    if (this.directory.hasTaker || this.rules.whenFull === "evict") return;
    this.#disk?.journalUntilStop();
    const { holder } = this.core;
    if (holder?.heir.offer(heirCandidates(this.#context))) this.run(() => holder.onMemberChanged());
  }

  /**
   * The first step of a leave: hands the shards over to other members. This member keeps serving any shard that no
   * other member takes.
   */
  async handOver(): Promise<void> {
    if (this.#host === undefined) return;
    this.#context.registry.delete(HOLDERS_TABLE, this.name);
    await this.#host.retire();
  }

  /**
   * Ends this member's part in a store that is no longer used, so that no statistics, check or shutdown counts that
   * store. Resolves when its files may be removed.
   */
  async retire(): Promise<void> {
    this.role = "retired";
    this.#context.voters.called.delete(this.directory.group);
    await this.#loading;
    if (this.stage === "stopped") return;
    this.#disk?.endJournal();
    void this.handOver();
  }

  /**
   * Sends the shard copies that this member still has to other members. This is the last step when the member leaves.
   */
  flush(stores: readonly StoreState[]): Promise<void> {
    this.stage = "flushing";
    return giveCopiesAway(this, { ...this.#context, stores });
  }

  stop(): void {
    const hasLeft = this.#context.shards.isLeaving || this.stage === "flushing";
    this.stage = "stopped";
    this.waits.stop();
    this.#closedLog.stop();
    this.loads.stop();
    this.caller.updates.stop();
    this.core.calls.stop(this.#context.environment.now());
    this.#disk?.close();
    reportLastCopies(this, this.#context, { hasLeft, areSaved: this.#disk?.isLoaded === true });
  }

  #reconcile(now: number): void {
    if (this.#haveHoldersChanged) this.#reviewHolders();
    const arriving = this.core.holder?.targets.arriving;
    const before = arriving?.size ?? 0;
    this.core.reconcile(now);
    if ((arriving?.size ?? 0) < before) this.#host?.wake();
  }

  /**
   * Re-evaluates eviction, placement and option conflicts. It iterates over all holders, so it runs once per update
   * rather than once per change.
   */
  #reviewHolders(): void {
    const { holder, shortage } = this.core;
    this.#haveHoldersChanged = false;
    const own = this.#ownOptions;
    const { holders, takers, excluded } = this.directory;
    shortage.setWhenFull(agreedWhenFull([...holders.values(), ...(holder ? [own] : [])]));
    if (holder === undefined) return;
    if (this.#reviewedTakers !== takers || excluded.size > 0) holder.onMemberChanged();
    this.#reviewedTakers = takers;
    const fault = optionsConflict(own, holders);
    if (fault && this.#optionsConflict === undefined)
      this.faults.reportLater("INVALID_OPTION", fault);
    this.#optionsConflict = fault;
  }

  async #holdOnceLoaded(disk: StoreDisk): Promise<void> {
    await this.load();
    if (!this.rules.journal) disk.endJournal();
    if (disk.wasLastHolder) this.opening = "awaits-seeds";
    this.#beginHolding();
    if (disk.wasLastHolder) void this.#openAloneLater();
    if (!disk.isLoaded || (disk.journal && disk.journal.fault === undefined)) return;
    await whenReady(this, this.#context, {}).then(
      () => disk.removeOutdated(),
      () => {},
    );
  }

  async #openAloneLater(): Promise<void> {
    const isAlone = await waitForSeeds(this, this.#context);
    this.opening = isAlone ? "alone" : "with-peer";
    if (isAlone || this.#context.join.hasGoneAlone) this.run(() => this.#host?.wake());
  }

  #beginHolding(): void {
    const { registry, shards, environment, isDev } = this.#context;
    const { directory, core, shardCount } = this;
    const isCache = (): boolean => this.#isCache();
    if (shards.isLeaving || this.stage === "stopped") return;
    const { targets, succession } = this.core.hold(this.#context.moveQueue);
    this.#announce(() => {
      registry.set(MACHINES_TABLE, this.name, Buffer.from(environment.machineId ?? ""));
      registry.set(HOLDERS_TABLE, this.name, Buffer.from(this.#ownOptions));
    });
    const onError = (error: GossipError): void => this.faults.onError(error);
    this.#host = shards.host(
      this.directory.group,
      this.shardCount,
      { onError },
      {
        open: () => {},
        isInternal: true,
        application: {
          opensAlone: () => this.opening === "alone",
          ignoresSeeds: () => isCache() || this.opening === "alone" || core.gate.roster.length > 0,
          hasOwnFiles: true,
          admissionMs: ADMISSION_MS,
          isWhole: () =>
            !isCache() && this.opening !== "alone" && directory.hasAllCopies(shardCount),
          excluded: () => directory.excluded,
          mayNeed: (address) => !isCache() && directory.mayNeed(address, shardCount),
          recoveryMs: () => recoveryMsOf({ rules: this.rules, isCache, isDev }),
        },
        staysClosed: () => this.opening === "awaits-seeds" && this.#context.join.hasGoneAlone,
        placement: targets,
        confirm: (onDone, now) => succession.confirm(onDone, now),
      },
    );
  }

  #isCache(): boolean {
    return this.rules.whenFull === "evict" || this.#context.hasBacking(this.name);
  }

  #onSideChanged(): void {
    if (this.role === "holder" && !this.#isCache()) warnOfLostWinners(this, this.logger);
    this.core.gate.onOperatorActed();
    this.core.holder?.onSideChanged();
    this.#context.registry.core.recheck();
    this.waits.checkSoon();
  }

  #explainLoss(report: string): string {
    const now = this.#context.environment.now();
    const missing = this.core.missing.list(now).map(({ address }) => address);
    return this.#context.shards.cutShutdowns.explain(report, missing, now);
  }

  #announce(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.faults.reportLater("REGISTRY_FULL", thrownText(error));
    }
  }
}
