// This peer's part in one store: drives its core, makes it a candidate for the shards, and takes it through a leave.

import { kept } from "../base/callbacks.js";
import type { GossipErrorCode } from "../base/core/errors.js";
import { GossipError, stopped } from "../base/core/errors.js";
import { thrownText } from "../base/core/thrown.js";
import type { KindLogger } from "../base/logger.js";
import { isTraced, traced } from "../base/traces.js";
import type { WaitOptions } from "../base/waits.js";
import { Waits } from "../base/waits.js";
import { ONCE_SUPPLIED } from "../mesh/core/confirmation.js";
import type { AnyService } from "../mesh/core/mesh-core.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { Requests } from "../requests/requests.js";
import type { Standing } from "../shards/core/shard-candidate.js";
import { groupText } from "../shards/shard-faults.js";
import type { ShardGroups } from "../shards/shard-groups.js";
import type { ShardHost } from "../shards/shard-host.js";
import { afterInput } from "../transport/host/environment.js";
import type { CallResult, OnResult } from "./core/calls.js";
import type { LocalCopy } from "./core/local-copies.js";
import type { StoreHost } from "./core/store-context.js";
import { StoreCore } from "./core/store-core.js";
import type { StoreDirectory } from "./core/store-directory.js";
import { HOLDERS_TABLE } from "./core/store-directory.js";
import type { Answer, Operation } from "./core/store-frames.js";
import { clockAt } from "./core/store-frames.js";
import type { StoreFiles } from "./store-files.js";
import type { StoreSettings } from "./store-options.js";
import { rulesIn, textOfRules } from "./store-options.js";

/** A backup that owes an answer for this long is replaced, unless probes are allowed longer. */
const SILENCE_MS = 500;

/** What stores need from their peer. */
export interface StoresContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly requests: Requests;
  readonly shards: Pick<ShardGroups, "directory" | "groupOf" | "host" | "isLeaving" | "report">;
  readonly storeFiles: StoreFiles | undefined;
  /** Others cannot declare this peer failed after a shorter stall. */
  readonly stallMs: number;
  standing(): Standing;
  zoneOf(address: string): string | undefined;
}

/** The same, with the service that runs the cores of all stores. */
export interface MemberContext extends StoresContext {
  readonly service: AnyService;
}

/** What one member has of a store, and has done with it. */
export interface StoreShare {
  /** The keys of the shards that it holds. Expired ones count for a few more seconds. */
  readonly keys: number;
  /** The size of its copies, backups and tombstones included. */
  readonly bytes: number;
  /** Its `maxBytes`. */
  readonly maxBytes: number;
  /** The shards that it holds. */
  readonly heldShards: number;
  /** Its reads that found a value. */
  readonly hits: number;
  /** Its reads that found none. */
  readonly misses: number;
  /** The keys that it has evicted. */
  readonly evictions: number;
  /** The writes that it has refused for lack of room. */
  readonly refusedWrites: number;
  /** The shards that opened empty at this member, because all their copies were gone. */
  readonly lostShards: number;
}

/** One store at this peer. */
export class StoreMember {
  readonly name: string;
  readonly rules: StoreSettings;
  readonly shardCount: number;
  readonly logger: KindLogger;
  readonly core: StoreCore;
  readonly directory: StoreDirectory;
  /** Why the holders' options differ, while they do. */
  warning: string | undefined;
  onError: ((error: GossipError) => void) | undefined;
  readonly #context: MemberContext;
  readonly #waits: Waits;
  #host: ShardHost | undefined;
  #isHolding = false;
  #isClosed = false;
  #isStopped = false;
  #hits = 0;
  #misses = 0;

  constructor(
    context: MemberContext,
    directory: StoreDirectory,
    rules: StoreSettings,
    shardCount: number,
  ) {
    const { mesh, registry, environment, logger } = context;
    this.name = directory.name;
    this.rules = rules;
    this.shardCount = shardCount;
    this.logger = logger;
    this.directory = directory;
    this.#context = context;
    this.#waits = new Waits(environment);
    const host: StoreHost = {
      mesh: mesh.context,
      directory,
      rules,
      shardCount,
      registry: {
        set: (...entry) => this.#announce(() => registry.core.set(...entry)),
        delete: (...entry) => registry.core.delete(...entry),
      },
      silenceMs: Math.max(SILENCE_MS, context.stallMs),
      isPaused: (shard, now) => this.#host?.isPaused(shard, now) !== false,
      mayWriteAlone: () => context.standing().mayTakeOver,
      afterInput: (call) => afterInput(environment, () => mesh.run(call, context.service)),
      report: (code, message) => mesh.context.later(() => this.report(code, message)),
    };
    this.core = new StoreCore(host, rules.timeoutMs);
    context.join.fitInto(rules.timeoutMs);
  }

  get share(): StoreShare {
    const { holder, usage } = this.core;
    return {
      keys: holder?.keyCount ?? 0,
      bytes: usage.recordBytes + usage.receiptBytes,
      maxBytes: this.rules.maxBytes,
      heldShards: holder?.shardCount ?? 0,
      hits: this.#hits,
      misses: this.#misses,
      evictions: holder?.budget.evictions ?? 0,
      refusedWrites: holder?.budget.refusals ?? 0,
      lostShards: holder?.losses.shards ?? 0,
    };
  }

  /** Becomes a holder, once the copies of an earlier boot are loaded. */
  hold(): void {
    const { storeFiles } = this.#context;
    if (this.#isHolding) return;
    this.#isHolding = true;
    if (storeFiles === undefined) return this.#beginHolding();
    void storeFiles.load(this).then(async (hasLoaded) => {
      this.#beginHolding();
      if (!hasLoaded) return;
      // Until the copies are merged and backed up, a crash would still need the file.
      await this.ready({}).then(
        () => storeFiles.remove(this.name),
        () => {},
      );
    });
  }

  /** Makes an operation, sends it, and reads its answer. Whatever they throw rejects the promise. */
  call<Result>(
    make: () => Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    try {
      if (this.#isClosed) throw stopped();
      const { name } = this;
      const operation = make();
      if (!isTraced(name)) return kept(this.#send(operation, read));
      const call = { type: "store", name, operation: operation.name, headers: {} } as const;
      return kept(traced(call, () => this.#send(operation, read)));
    } catch (error) {
      return kept(Promise.reject(error));
    }
  }

  #send<Result>(
    operation: Operation,
    read: (answer: Answer, now: number) => Result,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const onResult: OnResult = (result, now) => {
        try {
          resolve(read(this.#checked(operation, result), now));
        } catch (error) {
          reject(error);
        }
        if (this.#isClosed) this.#waits.lookSoon();
      };
      const { mesh, service } = this.#context;
      mesh.run((now) => this.core.calls.add(operation, onResult, now), service);
    });
  }

  /** The expiry of an answer as a time of day. */
  expiryOf({ expiresAtMs }: Answer, now: number): number | undefined {
    if (expiresAtMs === 0) return undefined;
    return Math.round(this.#context.environment.wallClockMs()) + expiresAtMs - clockAt(now);
  }

  async ready(options: WaitOptions): Promise<void> {
    const { join, registry } = this.#context;
    let isConfirmed = false;
    const over = new AbortController();
    join.fitInto(options.timeoutMs);
    // Only then does this peer know all holders.
    const onConfirmed = (): void => {
      isConfirmed = true;
      this.#waits.look();
    };
    const confirming = { isJoined: () => join.hasJoined(), spares: ONCE_SUPPLIED };
    registry.confirmed({ signal: over.signal }, confirming).then(onConfirmed, () => {});
    // Each look begins at the shard that was not ready before.
    let shard = 0;
    const isReady = (): boolean => {
      if (!isConfirmed || (this.#isHolding && this.#host === undefined)) return false;
      const unfit = this.directory.holders.size > 1 ? ["closed", "unbacked"] : ["closed"];
      for (let left = this.shardCount; left > 0; left -= 1) {
        if (unfit.includes(this.directory.stateOf(shard))) return false;
        shard = (shard + 1) % this.shardCount;
      }
      return true;
    };
    const whyNot = (): string =>
      this.#whyNoHolder() ?? "some shards are opening, or have no backup yet";
    await this.#waits.until(isReady, options, whyNot).finally(() => over.abort());
  }

  onClaimChanged(shard: number, now: number): void {
    if (shard >= this.shardCount) return;
    this.core.calls.onRoutesChanged();
    this.core.holder?.onClaimChanged(shard, now);
    this.#waits.lookSoon();
  }

  onCopiesChanged(shard: number): void {
    if (shard < this.shardCount) this.core.holder?.onCopiesChanged(shard);
    this.#waits.lookSoon();
  }

  /** A member's entry as a holder, or one of its copies, is no longer listed. */
  onUnlisted(address: string, now: number): void {
    const status = this.#context.mesh.context.membership.statusOf(address);
    if (status !== "live" && status !== "left") this.core.missing.onFailed(address, now);
  }

  onHoldersChanged(): void {
    const { holder } = this.core;
    this.#waits.lookSoon();
    if (holder === undefined) return;
    if (this.directory.onHoldersChanged()) holder.onMemberChanged();
    const own = textOfRules(this.rules);
    const all = Array.from(this.directory.holders, ([address, text]) => ({
      address,
      ...rulesIn(text),
    }));
    holder.budget.mayEvict = [this.rules, ...all].every(({ whenFull }) => whenFull === "evict");
    const other = all.find((rules) => textOfRules(rules) !== own);
    const fault =
      other &&
      `it has ${own} here, and ${textOfRules(other)} at ${other.address}. Give all holders the same options`;
    if (fault && this.warning === undefined)
      this.#context.mesh.context.later(() => this.report("INVALID_OPTION", fault));
    this.warning = fault && `${this.#subject}: ${fault}`;
  }

  /** The first step of a leave. It still serves the shards that no other member takes. */
  async handOver(): Promise<void> {
    if (this.#host === undefined) return;
    this.#context.registry.delete(HOLDERS_TABLE, this.name);
    await this.#host.retire();
  }

  /** The last step of a leave: waits for its own calls, and for as long as the new holders take over copies. */
  async flush(): Promise<void> {
    const { calls, copies } = this.core;
    this.#isClosed = true;
    const listed = (): number => [...copies.all.values()].filter((local) => local.listed).length;
    const left = (): number => calls.size + (this.directory.hasTaker ? listed() : 0);
    const wait = { timeoutMs: this.#context.leaveTimeoutMs };
    try {
      for (let before = left(); before > 0; before = left())
        await this.#waits.until(() => left() < before, wait, String);
    } catch {
      // The stop reports what is left.
    }
  }

  stop(): void {
    const { storeFiles, environment } = this.#context;
    const wasLeaving = this.#isClosed;
    this.#isClosed = true;
    this.#isStopped = true;
    this.#waits.stop();
    this.core.calls.onTimeout(environment.now(), Infinity);
    if (this.#host === undefined) return;
    if (storeFiles !== undefined) storeFiles.save(this);
    else if (wasLeaving) this.#reportLastCopies();
  }

  report(code: GossipErrorCode, message: string): void {
    this.#context.shards.report(
      new GossipError(code, `${this.#subject}: ${message}`),
      this.onError,
    );
  }

  get #subject(): string {
    return groupText(this.directory.group);
  }

  #beginHolding(): void {
    const { mesh, registry, shards } = this.#context;
    if (shards.isLeaving || this.#isStopped) return;
    mesh.run((now) => this.core.hold(now));
    this.#announce(() =>
      registry.set(HOLDERS_TABLE, this.name, Buffer.from(textOfRules(this.rules))),
    );
    const onError = (error: GossipError): void => shards.report(error, this.onError);
    this.#host = shards.host(
      this.directory.group,
      this.shardCount,
      { onError },
      { open: () => {}, isInternal: true },
    );
  }

  #checked({ name, shard }: Operation, answer: CallResult): Answer {
    if (answer === "timed-out") throw this.#isStopped ? stopped() : this.#timedOut(shard);
    if (answer === "unsupported") {
      const message = `${this.#subject} has a holder of release 0.3.0, which does not know ${name}: upgrade all holders first`;
      throw new GossipError("REQUEST_FAILED", message, { reason: "unsupported" });
    }
    if (answer.outcome === "full") {
      const message = `${this.#subject} is full: raise maxBytes, give keys a lifetime, or set whenFull to "evict"`;
      throw new GossipError("STORE_FULL", message);
    }
    if (name === "get" && answer.value === undefined) this.#misses += 1;
    else if (name === "get") this.#hits += 1;
    return answer;
  }

  #timedOut(shard: number): GossipError {
    const holder = this.directory.holderOf(shard);
    const start = `${this.#subject} did not answer within ${this.rules.timeoutMs} ms`;
    if (holder === undefined)
      return new GossipError(
        "NOT_OWNER",
        `${start}: ${this.#whyNoHolder() ?? "the shard is moving, or too few members answer"}`,
      );
    const message = `${start}: the holder ${holder} or its backup is silent, or it has fewer than minMembers`;
    return new GossipError("REQUEST_FAILED", message, { reason: "timed-out" });
  }

  #whyNoHolder(): string | undefined {
    const { join } = this.#context;
    if (!join.hasJoined())
      return `this peer has not joined its cluster: it waits for ${join.waitsFor}`;
    if (this.directory.holders.size === 0)
      return "no member holds it. Open it without hold: false at one member or more";
    return this.directory.hasTaker
      ? undefined
      : "every holder is cordoned, not ready or not serving";
  }

  #reportLastCopies(): void {
    const isLast = ({ copy }: LocalCopy): boolean =>
      copy.records.valueCount > 0 && this.directory.copiesOf(copy.shard).size === 1;
    const count = [...this.core.copies.all.values()].filter(isLast).length;
    const message = `the keys of ${count} shards are lost, because this member has left with their last copies. Give it a dataDir`;
    // The last member of a cluster is expected to take its memory along.
    if (count > 0 && this.directory.holders.size > 0) this.report("STATE_LOST", message);
    else if (count > 0) this.logger.warn({ code: "STATE_LOST" }, `${this.#subject}: ${message}`);
  }

  #announce(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#context.mesh.context.later(() => this.report("REGISTRY_FULL", thrownText(error)));
    }
  }
}
