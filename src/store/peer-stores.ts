// Manages all stores of one peer: dispatches frames and registry changes to them, and reports their statistics.

import type { HistogramFigures } from "../base/core/histogram.js";
import { knownOptions } from "../base/input/call-options.js";
import { optionText } from "../base/input/wrong-input.js";
import { warnOnce } from "../base/logger.js";
import { UNLIMITED_MEMORY } from "../base/system/process-memory.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValueOptions } from "../base/values/value-options.js";
import type { ReadyLink } from "../membership/core/links/link-details.js";
import type { Service, ServiceFacts, ServiceFrames } from "../mesh/core/service.js";
import type { Feature, LeaveSteps } from "../mesh/feature.js";
import { STORES_QUESTION } from "../requests/core/message.js";
import { CANDIDATES_TABLE, CLAIMS_TABLE, readClaimKey } from "../shards/core/shard-entries.js";
import { groupText } from "../shards/shard-faults.js";
import { checkFunction } from "../shards/shard-groups.js";
import { storeCodec } from "./codec/store-codec.js";
import { LeasePrefetch } from "./core/cache/lease-prefetch.js";
import { FrameLoad } from "./core/channels/frame-load.js";
import { PROBATION_TABLE } from "./core/compat/hashed-probation.js";
import {
  COPIES_TABLE,
  HOLDERS_TABLE,
  JOURNALS_TABLE,
  NOTICES_TABLE,
  SHORTAGES_TABLE,
  StoreDirectory,
  storeNameIn,
} from "./core/directory/store-directory.js";
import { MoveQueue } from "./core/holder/move-queue.js";
import { BlockedMembers, SILENT_TABLE } from "./core/liveness/blocked-members.js";
import type { Exclusion } from "./core/liveness/exclusion.js";
import { exclusionOf } from "./core/liveness/exclusion.js";
import { MemoryGuard } from "./core/memory/memory-guard.js";
import type { StoreFrame } from "./core/model/store-frames.js";
import { CrashedHolders } from "./crashed-holders.js";
import { awaitSuccessor, type SuccessorWait } from "./last-holder.js";
import { MoveReports } from "./move-reports.js";
import { Store } from "./store.js";
import { dependsOnLeave } from "./store-leave.js";
import { StoreMember, silenceMsOf } from "./store-member.js";
import { invalidOption, rulesIn, settingsOf } from "./store-options.js";
import type { StoreShare } from "./store-share.js";
import { shareOf } from "./store-share.js";
import type { StoreOptions } from "./store-types.js";
import { StoreValues } from "./store-values.js";
import type { MemberContext, StoresContext } from "./stores-context.js";
import { MAX_UNOPENED_STORES } from "./stores-context.js";

/**
 * The number of shards in a store. Each shard adds claims and frames to every move, so more shards would slow down
 * failovers and deploys.
 */
const SHARD_COUNT = 64;
const OPTIONS = [
  "schema",
  "codec",
  "ttlMs",
  "maxBytes",
  "whenFull",
  "hold",
  "timeoutMs",
  "journal",
  "recoveryMs",
  "nearCacheBytes",
  "onError",
];

/** The statistics of one store, as returned by {@link Peer.storeStats}. */
export interface StoreStats {
  /** The store's name. */
  readonly name: string;
  /** The sorted addresses of the members that hold the store. */
  readonly holders: readonly string[];
  /** The number of shards in the store. */
  readonly shards: number;
  /** The number of shards that no member serves. Calls to these shards wait. */
  readonly closedShards: number;
  /** The number of shards that are closed or have no up-to-date backup. While it is above 0, a crash may lose keys. */
  readonly shardsWithoutBackup: number;
  /**
   * This member's own statistics for the store, such as its keys, bytes and hits. Undefined if it has not opened the
   * store and keeps no copies for other members.
   */
  readonly own: StoreShare | undefined;
  /** Statistics about this member's calls to the store. Absent if it has not opened the store. */
  readonly calls?: {
    /** The number of failed calls, by reason. */
    readonly failures: Readonly<Record<string, number>>;
    /** A histogram of the calls' durations. */
    readonly durations: HistogramFigures;
  };
}

/** The stores that this peer has opened, or of which it keeps copies for other members. */
export class PeerStores implements Feature, Service<StoreFrame> {
  readonly timesOutAlone = true;
  readonly members = new Map<string, StoreMember>();
  readonly moves: MoveReports;
  readonly #context: MemberContext;
  /** The names of the stores for which this peer has already checked its disk for a journal. */
  readonly #checkedForJournal = new Set<string>();
  readonly #load = new FrameLoad();
  #successorWait: SuccessorWait | undefined;
  #isClosed = false;

  readonly frames: ServiceFrames<StoreFrame> = {
    store: (link, frame, now) => {
      if (frame.kind === "pong") return this.#context.blockedMembers.onPong(link, now);
      if (frame.kind === "ping") return this.#context.blockedMembers.onPing(link);
      const member =
        frame.kind === "keep" ? this.#heirOf(frame.name) : this.members.get(frame.name);
      this.#load.onFrame(frame, now);
      member?.core.onFrame(link, frame, now);
    },
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => {
      this.#context.blockedMembers.onLinkReady(link);
      this.#context.crashedHolders.onLinkReady(link.address);
      this.#onLinkChanged(link);
    },
    "link-room": ({ link }) => this.#onLinkChanged(link),
    "link-over": ({ link }, now) => {
      this.#context.crashedHolders.onLinkOver(link, this.#maySucceed(link.address), now);
      this.#context.blockedMembers.onLinkOver(link.address);
      this.#onLinkChanged(link);
    },
    // When a member dies, also notify the holder logic of each store at this peer. The cluster may now be smaller than
    // `minMembers`, in which case writes without a backup are forbidden.
    "member-dead": ({ address }, now) => {
      this.#context.blockedMembers.unwatch(address, now);
      this.#context.crashedHolders.onDead(address, now);
      this.#onBlockedChanged();
      for (const { core } of this.members.values()) core.holder?.onMemberChanged();
    },
    "member-blocked": () => this.#onBlockedChanged(),
    "clock-stepped": () => {
      for (const { core } of this.members.values()) core.onClockStepped();
    },
  };

  readonly leave: LeaveSteps = {
    handOver: (onDone) => this.#forAll((member) => this.#handOver(member), onDone),
    flush: (onDone) => {
      this.#isClosed = true;
      this.#forAll((member) => member.flush([...this.members.values()]), onDone);
    },
  };

  constructor(context: StoresContext, memoryLimitBytes: number | undefined) {
    const guard = new MemoryGuard(context.environment.memory ?? UNLIMITED_MEMORY, memoryLimitBytes);
    const blockedMembers = new BlockedMembers({
      mesh: context.mesh.context,
      registry: context.registry.core,
      silenceMs: silenceMsOf(context),
      oldestCallAtMs: () => this.#oldestCallAtMs,
      awaitedSince: (atMs) => this.#awaitedSince(atMs),
      holdsWith: (address) => this.#holdsWith(address),
    });
    const crashedHolders = new CrashedHolders(context, (address, now) => {
      for (const { core } of this.members.values()) core.holder?.succession.onCrashed(address, now);
    });
    const hasUrgentMove = (): boolean =>
      [...this.members.values()].some((member) => member.hasUrgentMove);
    const exclusionIn = ({ candidates }: StoreDirectory): Exclusion =>
      exclusionOf(
        [...candidates.keys()],
        context.mesh.context,
        blockedMembers.silent,
        context.hasMinMembersWithout,
      );
    this.#context = {
      ...context,
      service: this,
      guard,
      moveQueue: new MoveQueue(),
      blockedMembers,
      crashedHolders,
      leasePrefetch: new LeasePrefetch(),
      hasUrgentMove,
      exclusionIn,
    };
    this.moves = new MoveReports({
      ...context,
      hasOpened: (name) => this.members.has(name),
      directoryOf: (name) => this.#viewOf(name),
      shardCountOf: (directory) => this.#shardCountOf(directory),
    });
    context.mesh.add(this, storeCodec);
    context.registry.core.observe(JOURNALS_TABLE, (name, owner, value, now) => {
      const member = this.members.get(name);
      member?.core.gate.onAnnouncement(owner, now);
      // Another member's journal has disappeared from the registry, and it may have had the only copies on disk. So if
      // this member keeps copies of the store without having opened it (the role `heir`), start journaling them here.
      if (value === undefined && member?.role === "heir" && hasShare(member)) void member.load();
      void this.#offerJournal(name);
    });
  }

  /** Whether a store that does not evict would lose keys if this peer were killed instead of leaving gracefully. */
  get dependOnLeave(): boolean {
    return [...this.members.values()].some((member) => dependsOnLeave(member, this.#context));
  }

  /** Descriptions of current problems that need an operator's attention. */
  get warnings(): string[] {
    return [...this.members.values()].flatMap(({ warnings }) => warnings);
  }

  /** Resolves when no store needs this peer as its last holder, or the wait is over. A later leave waits likewise. */
  async awaitSuccessors(over: AbortController, backedStores: ReadonlySet<string>): Promise<void> {
    const wait: SuccessorWait = { over, backedStores, waiting: new Set() };
    this.#successorWait = wait;
    const members = [...this.members.values()];
    await Promise.all(members.map((member) => awaitSuccessor(member, this.#context, wait)));
  }

  /** Lets a last holder go on without a successor. Returns false if it is not waiting for one. */
  endSuccessorWait(): boolean {
    if (!this.#successorWait?.waiting.size) return false;
    this.#successorWait.over.abort();
    return true;
  }

  /** Opens a store. The simulator passes a smaller `shardCount`, which makes its runs cheaper. */
  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    given: StoreOptions<Schema, Value>,
    shardCount = SHARD_COUNT,
  ): Store<Schema, Value> {
    const { shards, logger } = this.#context;
    const subject = groupText(shards.groupOf("store", name));
    const options = knownOptions("store", given ?? {}, OPTIONS, logger);
    const { hold = true, onError } = options;
    const values = new StoreValues(subject, options as ValueOptions<Schema, unknown>, logger);
    const earlier = this.members.get(name);
    const settings = settingsOf(options, earlier?.role === "heir" ? undefined : earlier?.rules);
    if (typeof hold !== "boolean")
      throw invalidOption(`hold must be true or false, not ${optionText(hold)}`);
    if (onError !== undefined) checkFunction("onError", onError);
    const isHolding = hold && !this.#context.isOneOff;
    if (options.journal === true && isHolding && this.#context.storeFolder === undefined)
      warnOnce(logger, `${subject} has no journal, because its peer has no dataDir`);
    if (earlier?.role === "caller" && isHolding)
      warnOnce(
        logger,
        `${subject} was opened with hold: false, and now without it, so this member becomes a holder: pass hold: false wherever this process opens the store`,
      );
    const member = earlier ?? this.#add(name, shardCount);
    if (onError !== undefined) member.faults.setListener(onError);
    member.open(settings, isHolding);
    return new Store(member, values, options);
  }

  /**
   * Returns a store handle for the admin service, or undefined if no member holds the store. Writes through the handle
   * use the default TTL that the holders announce. Unlike `open`, this does not change this member's role in the store
   * or its options.
   */
  visit(name: string): Store | undefined {
    const [rules] = this.#directoryOf(name).holders.values();
    const isHeld = rules !== undefined || this.members.get(name)?.role === "holder";
    const member = isHeld ? this.#heirOf(name) : undefined;
    if (member === undefined) return undefined;
    const values = new StoreValues(member.subject, {}, member.logger);
    return new Store(member, values, { ttlMs: rulesIn(rules ?? "").ttlMs || undefined });
  }

  stats(): StoreStats[] {
    const { registry } = this.#context;
    const own = [...this.members.values()].filter(hasShare).map(({ name }) => name);
    const names = new Set([...registry.core.keys(HOLDERS_TABLE), ...own]);
    return [...names].sort().map((name) => {
      const member = this.members.get(name);
      const directory = this.#viewOf(name);
      const count = this.#shardCountOf(directory);
      const states = Array.from({ length: count }, (_, shard) => directory.stateOf(shard));
      return {
        name,
        holders: [...directory.holders.keys()].sort(),
        shards: count,
        closedShards: states.filter((state) => state === "closed").length,
        shardsWithoutBackup: states.filter((state) => state !== "backed").length,
        own: member && hasShare(member) ? shareOf(member) : undefined,
        ...(member && member.role !== "heir" && { calls: member.caller.figures.summary }),
      };
    });
  }

  isBusy(now: number): boolean {
    return this.#load.isBusy(now);
  }

  update(now: number, hadOnlyOwnInput: boolean): void {
    for (const member of this.members.values()) {
      if (!hadOnlyOwnInput || member.needsUpdate) member.update(now);
    }
    this.#context.moveQueue.update(now);
    this.#context.blockedMembers.update(now);
  }

  nextAtMs(): number {
    const { guard, blockedMembers, moveQueue } = this.#context;
    let atMs = Math.min(guard.nextAtMs(), blockedMembers.nextAtMs, moveQueue.nextAtMs);
    for (const { core } of this.members.values()) atMs = Math.min(atMs, core.nextAtMs());
    return atMs;
  }

  onTimeout(now: number): void {
    this.#context.guard.onTimeout(now);
    this.#context.blockedMembers.onTimeout(now);
    for (const { core } of this.members.values()) core.onTimeout(now);
  }

  stop(): void {
    this.#isClosed = true;
    for (const member of this.members.values()) member.stop();
    this.members.clear();
    this.moves.stop();
    this.#context.guard.stores.clear();
  }

  get #oldestCallAtMs(): number {
    let atMs = Infinity;
    for (const { core } of this.members.values()) atMs = Math.min(atMs, core.calls.oldestAtMs);
    return atMs;
  }

  /**
   * Returns the addresses of the members that have not yet answered a store call made at or before `atMs`. If this peer
   * is also waiting for exactly one member to confirm its shard claims, that member is included too.
   */
  #awaitedSince(atMs: number): string[] {
    if (this.#oldestCallAtMs > atMs) return [];
    const { awaited } = this.#context.registry.core;
    const holders = [...this.members.values()].flatMap(({ core }) => core.calls.awaitedSince(atMs));
    return awaited.length === 1 ? [...holders, ...awaited] : holders;
  }

  /**
   * Whether this peer could take over from the member at `address`, because it has copies of a store which that member
   * holds.
   */
  #maySucceed(address: string): boolean {
    return [...this.members.values()].some(
      ({ core, directory }) => core.copies.all.size > 0 && directory.candidates.has(address),
    );
  }

  #holdsWith(address: string): boolean {
    return [...this.members.values()].some(
      ({ role, directory }) => role === "holder" && directory.candidates.has(address),
    );
  }

  #onBlockedChanged(): void {
    for (const member of this.members.values()) member.onHoldersChanged();
  }

  #add(name: string, shardCount?: number): StoreMember {
    const directory = this.#directoryOf(name);
    const count = shardCount ?? this.#shardCountOf(directory);
    const member = new StoreMember(this.#context, directory, count);
    if (this.members.size === 0) this.#observe();
    this.members.set(name, member);
    this.moves.watch(name);
    member.run(() => member.onHoldersChanged());
    return member;
  }

  #heirOf(name: string): StoreMember | undefined {
    const known = this.members.get(name);
    if (known !== undefined || this.#isClosed) return known;
    const heirs = [...this.members.values()].filter(({ role }) => role === "heir");
    return heirs.length < MAX_UNOPENED_STORES ? this.#add(name) : undefined;
  }

  /**
   * Loads a store's journal from disk even if the application has not opened that store yet. The application might not
   * open it until its first use, but other members may already be waiting for the journal's data.
   */
  async #offerJournal(name: string): Promise<void> {
    const { storeFolder } = this.#context;
    if (
      !storeFolder ||
      this.#checkedForJournal.has(name) ||
      this.#checkedForJournal.size >= MAX_UNOPENED_STORES
    )
      return;
    this.#checkedForJournal.add(name);
    const files = await storeFolder.filesOf(name).catch(() => undefined);
    const member = files?.segments.length ? this.#heirOf(name) : undefined;
    if (member?.role === "heir") await member.load();
  }

  #shardCountOf({ group }: StoreDirectory): number {
    return Math.min(this.#context.shards.directory.countOf(group) ?? SHARD_COUNT, SHARD_COUNT);
  }

  /**
   * Returns a store's holders and shard copies, as the registry currently lists them. This works even if this peer has
   * not opened the store.
   */
  #viewOf(name: string): StoreDirectory {
    const member = this.members.get(name);
    if (member !== undefined) return member.directory;
    const directory = this.#directoryOf(name);
    directory.setExclusion(this.#context.exclusionIn(directory));
    return directory;
  }

  #directoryOf(name: string): StoreDirectory {
    const { registry, shards, metadataOf } = this.#context;
    return new StoreDirectory(name, {
      registry: registry.core,
      shards: shards.directory,
      metadataOf,
    });
  }

  #observe(): void {
    this.#context.requests.handlers.add(STORES_QUESTION, {}, () =>
      Array.from(this.members.values(), (member) => ({
        name: member.name,
        ...shareOf(member),
        memoryLimit: this.#context.guard.describeLimit(member.core.shortage),
      })),
    );
    const { core: registry } = this.#context.registry;
    const memberOf = (group?: string): StoreMember | undefined =>
      this.members.get(storeNameIn(group));
    registry.linger(COPIES_TABLE);
    registry.linger(NOTICES_TABLE);
    registry.observe(HOLDERS_TABLE, (name, owner, value, now) => {
      this.#context.shards.cutShutdowns.onHolderChanged(owner, value !== undefined, now);
      if (value === undefined) this.members.get(name)?.onUnlisted(owner, now);
      this.members.get(name)?.onHoldersChanged();
    });
    registry.observe(SHORTAGES_TABLE, (name) => this.members.get(name)?.onShortagesChanged());
    registry.observe(NOTICES_TABLE, (name, owner) =>
      this.members.get(name)?.onNoticeChanged(owner),
    );
    registry.observe(PROBATION_TABLE, (name) => this.members.get(name)?.onPlacementChanged());
    registry.observe(SILENT_TABLE, (address, _owner, value, now) => {
      if (value !== undefined) this.#context.blockedMembers.onDoubt(address, now);
      this.#onBlockedChanged();
    });
    registry.observe(CANDIDATES_TABLE, (group) => memberOf(group)?.onHoldersChanged());
    registry.observe(CLAIMS_TABLE, (key, _owner, _value, now) => {
      const { group, shard = 0 } = readClaimKey(key) ?? {};
      memberOf(group)?.onClaimChanged(shard, now);
    });
    registry.observe(COPIES_TABLE, (key, owner, value, now) => {
      const { group, shard = 0 } = readClaimKey(key) ?? {};
      if (value === undefined) memberOf(group)?.onUnlisted(owner, now);
      memberOf(group)?.onCopiesChanged(shard);
    });
  }

  #onLinkChanged(link: ReadyLink): void {
    for (const { core } of this.members.values()) core.onLinkChanged(link);
  }

  async #handOver(member: StoreMember): Promise<void> {
    await member.handOver();
    // The other holders may have begun to shut down since the shutdown's own wait.
    if (this.#successorWait) await awaitSuccessor(member, this.#context, this.#successorWait);
  }

  #forAll(step: (member: StoreMember) => Promise<void>, onDone: () => void): void {
    if (this.members.size === 0) onDone();
    else void Promise.all(Array.from(this.members.values(), step)).then(onDone);
  }
}

/**
 * Whether this member takes part in the store: either its application has opened the store, or it keeps shard copies
 * for other members.
 */
function hasShare({ role, core }: StoreMember): boolean {
  return role !== "heir" || core.copies.all.size > 0;
}
