// This peer's part in one store: drives its core, makes it a candidate for the shards, and takes it through a leave.

import type { GossipErrorCode } from "../base/core/errors.js";
import { GossipError } from "../base/core/errors.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import type { WaitOptions } from "../base/waits.js";
import { Waits } from "../base/waits.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import { groupText } from "../shards/shard-faults.js";
import type { ShardHost } from "../shards/shard-host.js";
import { afterInput } from "../transport/host/environment.js";
import type { LocalCopy } from "./core/backup/local-copies.js";
import { exclusionOf } from "./core/cluster/exclusion.js";
import type { StoreHost, StoreRules } from "./core/cluster/store-context.js";
import type { StoreDirectory } from "./core/cluster/store-directory.js";
import { HOLDERS_TABLE, SHORT_TIMEOUTS_TABLE } from "./core/cluster/store-directory.js";
import { dialectOf } from "./core/compat/dialect.js";
import { SHORT_TIMEOUT_MS } from "./core/model/store-frames.js";
import { StoreCore } from "./core/store-core.js";
import { StoreDisk } from "./disk/store-disk.js";
import type { CalledStore } from "./store-caller.js";
import { StoreCaller } from "./store-caller.js";
import { StoreLoads } from "./store-loads.js";
import { rulesIn, settingsOf, textOfRules } from "./store-options.js";
import type { MemberContext } from "./stores-context.js";

/** A backup that owes an answer for this long is replaced, unless probes are allowed longer. */
const SILENCE_MS = 500;
/** A leaving member offers its last copies to this many others at most. */
const MAX_HEIR_CANDIDATES = 6;
/** A cache that the guard bounds stays a little below that bound. */
const NEARLY_FULL = 0.9;

export function silenceMsOf({ stallMs }: Pick<MemberContext, "stallMs">): number {
  return Math.max(SILENCE_MS, stallMs);
}

/** What one member has of a store, and has done with it. */
export interface StoreShare {
  /** The keys of the shards that it holds. Expired ones count for a few more seconds. */
  readonly keys: number;
  /** The size of its copies, backups and tombstones included. */
  readonly bytes: number;
  /** Its `maxBytes`. */
  readonly maxBytes: number;
  /** From 0 to 1. At 1 it refuses writes or evicts, for its share of `maxBytes` or for its process's memory. */
  readonly fullness?: number;
  /** Whether its process is so near its limit of memory that this store shrinks, or refuses calls or copies. */
  readonly isShortOfMemory?: boolean;
  /** The shards that it holds. */
  readonly heldShards: number;
  /** Its reads that found a value. */
  readonly hits: number;
  /** Its reads that found none. */
  readonly misses: number;
  /** Its writes and deletes. */
  readonly writes?: number;
  /** Whether it makes room by evicting keys, which needs `"evict"` at all holders. */
  readonly isEvicting?: boolean;
  /** The keys that it has evicted. */
  readonly evictions: number;
  /** The writes that it has refused for lack of room. */
  readonly refusedWrites: number;
  /** The shards that opened empty at this member, because all their copies were gone. */
  readonly lostShards: number;
  /** `stale` while its disk fails or is too slow. */
  readonly journal?: "off" | "working" | "stale";
  /** The size of its journal's files. */
  readonly journalBytes?: number;
  /** The number of members with a journal for which closed shards wait. */
  readonly awaitedJournals?: number;
}

/** One store at this peer. */
export class StoreMember implements CalledStore {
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
  /** An `heir` has not opened the store. It only keeps copies until a holder takes them. */
  role: "heir" | "caller" | "holder" = "heir";
  stage: CalledStore["stage"] = "running";
  onError: ((error: GossipError) => void) | undefined;
  readonly #context: MemberContext;
  readonly #disk: StoreDisk | undefined;
  #loading: Promise<void> | undefined;
  #host: ShardHost | undefined;
  /** Why the holders' options differ, while they do. */
  #optionsFault: string | undefined;
  #haveHoldersChanged = false;

  constructor(context: MemberContext, directory: StoreDirectory, shardCount: number) {
    const { mesh, registry, environment, logger } = context;
    this.name = directory.name;
    this.subject = groupText(directory.group);
    this.shardCount = shardCount;
    this.logger = logger;
    this.directory = directory;
    this.#context = context;
    this.waits = new Waits(environment);
    const host: StoreHost = {
      mesh: mesh.context,
      directory,
      rules: this.rules,
      shardCount,
      registry: {
        set: (...entry) => this.#announce(() => registry.core.set(...entry)),
        delete: (...entry) => registry.core.delete(...entry),
      },
      silenceMs: silenceMsOf(context),
      guard: context.guard,
      wallClockMs: environment.wallClockMs,
      wake: () => mesh.run(() => {}, context.service),
      confirm: (onDone, now) => (this.#host as ShardHost).confirm(onDone, now),
      isStalled: (now) => this.#host?.isStalled(now) !== false,
      isPaused: (shard, now) =>
        this.core.handoff !== undefined || this.#host?.isPaused(shard, now) !== false,
      mayWriteAlone: () => context.standing().mayTakeOver,
      isSeeking: () => context.join.isSeeking,
      mayInherit: () => this.role === "heir" && this.stage === "running",
      hasUrgentMove: context.hasUrgentMove,
      afterInput: (call) => afterInput(environment, () => mesh.run(call, context.service)),
      report: (code, message) => this.#reportLater(code, message),
    };
    this.core = new StoreCore(host);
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

  /** Whether keys that must not be evicted are on their way to a holder or a backup. */
  get hasUrgentMove(): boolean {
    const { holder, shortage } = this.core;
    return (
      holder !== undefined && !shortage.evicts && !this.directory.hasAllCopies(this.shardCount)
    );
  }

  /** Problems that need an operator. */
  get warnings(): string[] {
    const journalFault = this.#disk?.journal?.fault;
    const awaited = this.awaitedJournals;
    return [
      this.#optionsFault,
      journalFault && `its journal ${journalFault}`,
      awaited > 0 &&
        `it waits for ${awaited} of its members to return with their journals: start them with their data directories`,
    ].flatMap((fault) => (fault ? `${this.subject}: ${fault}` : []));
  }

  get share(): StoreShare {
    const { holder, usage, shortage } = this.core;
    const { fullness, refusesCopies } = shortage.allowance;
    const journal = this.#disk?.journal;
    const journalState = journal?.fault === undefined ? "working" : "stale";
    return {
      keys: holder?.keyCount ?? 0,
      bytes: usage.recordBytes + usage.receiptBytes,
      maxBytes: this.rules.maxBytes,
      fullness: Math.max(fullness, holder?.budget.fullness ?? 0),
      isShortOfMemory: fullness > NEARLY_FULL || refusesCopies || usage.guard.refusesCalls,
      heldShards: holder?.shardCount ?? 0,
      hits: this.caller.hits,
      misses: this.caller.misses,
      writes: this.caller.writes,
      isEvicting: shortage.evicts,
      evictions: holder?.eviction.count ?? 0,
      refusedWrites: holder?.budget.refusals ?? 0,
      lostShards: holder?.losses.shards ?? 0,
      journal: journal === undefined ? "off" : journalState,
      journalBytes: journal?.bytes ?? 0,
      awaitedJournals: this.awaitedJournals,
    };
  }

  /** The application opens the store. It becomes a holder once the copies of an earlier boot are loaded. */
  open(rules: StoreRules, isHolding: boolean): void {
    if (this.role === "holder") return;
    Object.assign(this.rules, rules);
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

  /** Lists the copies that the data directory has. */
  async load(): Promise<void> {
    this.#loading ??= this.#disk?.load(this.rules.journal);
    await this.#loading;
  }

  run(call: (now: number) => void): void {
    this.#context.mesh.run(call);
  }

  async ready(options: WaitOptions): Promise<void> {
    const { join, registry } = this.#context;
    let isConfirmed = false;
    const over = new AbortController();
    join.fitInto(options.timeoutMs, options.signal !== undefined);
    // Only then does this peer know all holders.
    const onConfirmed = (): void => {
      isConfirmed = true;
      this.waits.look();
    };
    const confirming = { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED };
    registry.confirmed({ signal: over.signal }, confirming).then(onConfirmed, () => {});
    let hasWaitedAtGate = false;
    const isReady = (): boolean => {
      if (!isConfirmed || (this.role === "holder" && this.#host === undefined)) return false;
      hasWaitedAtGate ||= this.awaitedJournals > 0;
      return this.directory.hasAllCopies(this.shardCount);
    };
    const whyNot = (): string =>
      this.caller.whyNoHolder() ?? "some shards are opening, or have no backup yet";
    try {
      await this.waits.until(isReady, options, whyNot);
    } catch (error) {
      // At its default, the recovery gate makes nothing fail: the calls wait in its place.
      const isTimeout = thrownCode(error) === "NOT_READY" || Object(error).name === "TimeoutError";
      if (!(isTimeout && hasWaitedAtGate && this.rules.recoveryMs === undefined)) throw error;
    } finally {
      over.abort();
    }
  }

  onClaimChanged(shard: number, now: number): void {
    if (shard >= this.shardCount) return;
    this.core.onClaimChanged(shard, now);
    this.waits.lookSoon();
  }

  onCopiesChanged(shard: number): void {
    if (shard < this.shardCount) this.core.holder?.onCopiesChanged(shard);
    if (this.directory.shortages.size > 0) this.#host?.onChanged(shard);
    this.core.gate.onShardsChanged();
    this.waits.lookSoon();
  }

  /** A member's entry as a holder, or one of its copies, is no longer listed. */
  onUnlisted(address: string, now: number): void {
    const status = this.#context.mesh.context.membership.statusOf(address);
    if (status !== "live" && status !== "left") this.core.missing.onFailed(address, now);
  }

  onPlacementChanged(): void {
    this.core.holder?.onMemberChanged();
    this.#context.registry.core.recheck();
    this.#host?.onChanged(undefined);
  }

  onShortagesChanged(): void {
    if (this.directory.onShortagesChanged()) this.onPlacementChanged();
  }

  /** A holder, a candidacy or the blocked members have changed. */
  onHoldersChanged(): void {
    const { mesh, blockedMembers, hasMinMembersWithout } = this.#context;
    this.waits.lookSoon();
    const holders = [...this.directory.candidates.keys()];
    const exclusion = exclusionOf(
      holders,
      mesh.context,
      blockedMembers.silent,
      hasMinMembersWithout,
    );
    if (this.directory.setExclusion(exclusion)) this.onPlacementChanged();
    this.#haveHoldersChanged = true;
  }

  update(now: number): void {
    if (this.#haveHoldersChanged) this.#reviewHolders();
    const { size } = this.directory.arriving;
    this.core.update(now);
    if (this.directory.arriving.size < size) this.#host?.wake();
  }

  /** The first step of a leave. It still serves the shards that no other member takes. */
  async handOver(): Promise<void> {
    if (this.#host === undefined) return;
    this.#context.registry.delete(HOLDERS_TABLE, this.name);
    await this.#host.retire();
  }

  /** The last step of a leave: gives its copies to the new holders, or else to members that have not opened the store. */
  async flush(): Promise<void> {
    this.stage = "flushing";
    await this.#whileDraining();
    const hasKeys = [...this.core.copies.all.values()].some(
      ({ copy }) => copy.records.valueCount > 0,
    );
    if (!hasKeys || this.directory.hasTaker) return;
    const { membership } = this.#context.mesh.context;
    const candidates = this.#context
      .workers()
      .filter(
        (address) =>
          address !== membership.address &&
          dialectOf(membership.capabilitiesOf(address)).canInherit,
      )
      .sort((a, b) => membership.generationOf(b) - membership.generationOf(a));
    // The youngest member outlasts a deploy, and the oldest a bad release.
    candidates.unshift(...candidates.splice(-1));
    candidates.splice(MAX_HEIR_CANDIDATES);
    if (candidates.length === 0) return;
    await new Promise<void>((resolve) =>
      this.run(() => this.core.handOffLastCopies(candidates, resolve)),
    );
    // A candidate may have opened the store meanwhile.
    await this.#whileDraining();
  }

  /** Waits for its own calls, and for as long as the new holders take over copies. */
  async #whileDraining(): Promise<void> {
    const { calls, copies } = this.core;
    const listed = (): number => [...copies.all.values()].filter((local) => local.listed).length;
    const left = (): number => calls.size + (this.directory.hasTaker ? listed() : 0);
    const wait = { timeoutMs: this.#context.leaveTimeoutMs };
    const filled = new Set(this.#currentCopies());
    for (let before = left(); before > 0; before = left()) {
      try {
        await this.waits.until(() => left() < before, wait, String);
      } catch {
        // Its copies may wait behind those of other shards. Otherwise the stop reports what is left.
        const { size } = filled;
        for (const copy of this.#currentCopies()) filled.add(copy);
        if (filled.size === size) return;
      }
    }
  }

  /** Names them by shard and member, so that a copy that is filled again and again cannot prolong a leave. */
  *#currentCopies(): Generator<string> {
    for (let shard = 0; shard < this.shardCount; shard += 1) {
      for (const [address, { state }] of this.directory.copiesOf(shard))
        if (state === "current") yield `${shard} ${address}`;
    }
  }

  stop(): void {
    const wasLeaving = this.stage === "flushing";
    this.stage = "stopped";
    this.waits.stop();
    this.loads.stop();
    this.core.calls.onTimeout(this.#context.environment.now(), Infinity);
    this.#disk?.close();
    const isKept = this.#disk?.isLoaded === true || (this.core.handoff?.heirCount ?? 0) > 0;
    if (wasLeaving && !isKept) this.#reportLastCopies();
  }

  report(code: GossipErrorCode, message: string): void {
    this.#context.shards.report(new GossipError(code, `${this.subject}: ${message}`), this.onError);
  }

  /** Nothing is lost yet, so it counts as no loss. It stands among the warnings while it lasts. */
  onJournalFailed(fault: string): void {
    const { mesh, shards } = this.#context;
    const error = new GossipError("STATE_LOST", `${this.subject}: its journal ${fault}`);
    this.run(() => mesh.context.later(() => shards.report(error, this.onError, false)));
  }

  /** It visits every holder, so the changes of one step share it. */
  #reviewHolders(): void {
    const { holder, shortage } = this.core;
    this.#haveHoldersChanged = false;
    const own = textOfRules(this.rules);
    const texts = new Set([...this.directory.holders.values(), ...(holder ? [own] : [])]);
    shortage.evicts =
      texts.size > 0 && [...texts].every((text) => rulesIn(text).whenFull === "evict");
    if (holder === undefined) return;
    if (this.directory.onHoldersChanged() || this.directory.excluded.size > 0)
      holder.onMemberChanged();
    const [address, other] = [...this.directory.holders].find(([, text]) => text !== own) ?? [];
    const fault =
      other &&
      `it has ${own} here, and ${textOfRules(rulesIn(other))} at ${address}. Give all holders the same options`;
    if (fault && this.#optionsFault === undefined) this.#reportLater("INVALID_OPTION", fault);
    this.#optionsFault = fault;
  }

  /** The application must not be called during a step of the core. */
  #reportLater(code: GossipErrorCode, message: string): void {
    this.run(() => this.#context.mesh.context.later(() => this.report(code, message)));
  }

  async #holdOnceLoaded(disk: StoreDisk): Promise<void> {
    await this.load();
    if (!this.rules.journal) disk.endJournal();
    this.#beginHolding();
    if (!disk.isLoaded || (disk.journal && disk.journal.fault === undefined)) return;
    await this.ready({}).then(
      () => disk.removeOutdated(),
      () => {},
    );
  }

  #beginHolding(): void {
    const { mesh, registry, shards } = this.#context;
    if (shards.isLeaving || this.stage === "stopped") return;
    mesh.run(() => this.core.hold());
    this.#announce(() =>
      registry.set(HOLDERS_TABLE, this.name, Buffer.from(textOfRules(this.rules))),
    );
    const onError = (error: GossipError): void => shards.report(error, this.onError);
    this.#host = shards.host(
      this.directory.group,
      this.shardCount,
      { onError },
      { open: () => {}, isInternal: true, placement: this.directory },
    );
  }

  #reportLastCopies(): void {
    const isLast = ({ copy }: LocalCopy): boolean =>
      copy.records.valueCount > 0 && this.directory.copiesOf(copy.shard).size === 1;
    const count = [...this.core.copies.all.values()].filter(isLast).length;
    const message = `the keys of ${count} shards are lost, because this member has left with their last copies. Give it a dataDir`;
    // The last member of a cluster is expected to take its memory along.
    const isLastMember = this.directory.holders.size === 0 && this.core.handoff === undefined;
    if (count > 0 && !isLastMember) this.report("STATE_LOST", message);
    else if (count > 0) this.logger.warn({ code: "STATE_LOST" }, `${this.subject}: ${message}`);
  }

  #announce(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#reportLater("REGISTRY_FULL", thrownText(error));
    }
  }
}
