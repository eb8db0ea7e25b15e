// An atomic store at a member that has opened it: sends batches to the program at the holder.

import type { WaitOptions } from "../base/time/waits.js";
import type { GrantRequest } from "./core/cache/near-cache.js";
import type { GrantedAnswer } from "./core/client/calls.js";
import type { StoreRules } from "./core/context/store-context.js";
import { atomicName } from "./core/model/atomic-stores.js";
import type { Operation } from "./core/model/operation.js";
import type { AtomicUser } from "./core/store-core.js";
import type { StoreMember } from "./store-member.js";
import { settingsOf } from "./store-options.js";
import type { StoreTable } from "./store-table.js";
import { causeOf, timeoutReason } from "./store-timeouts.js";
import type { StoreOptions } from "./store-types.js";

export type AtomicOptions = {
  readonly [Name in keyof StoreRules]?: StoreRules[Name] | undefined;
} & Pick<StoreOptions, "hold" | "onError">;

/** Lets a member cache what the program has granted in one answer. */
export type Permit = GrantRequest;

export class AtomicStore {
  readonly #member: StoreMember;
  readonly #context: StoreTable["context"];

  private constructor(member: StoreMember, { context }: StoreTable) {
    this.#member = member;
    this.#context = context;
  }

  /**
   * Opens the store. A one-off member only calls it, as does one with `hold: false`.
   *
   * @throws GossipError INVALID_OPTION
   */
  static open(
    table: StoreTable,
    name: string,
    options: AtomicOptions,
    user: AtomicUser,
  ): AtomicStore {
    const { whenFull, onError, hold = true } = options;
    // "evict-expiring" never evicts keys without a lifetime, so it takes the defaults of "refuse", such as a journal.
    const common = { ...options, whenFull: whenFull === "evict-expiring" ? "refuse" : whenFull };
    const rules = settingsOf(common, undefined);
    const member = table.members.get(atomicName(name)) ?? table.add(atomicName(name));
    member.core.atomicUser = user;
    if (onError !== undefined) member.faults.setListener(onError);
    member.open(
      { ...rules, whenFull: whenFull ?? rules.whenFull },
      hold && !table.context.isOneOff,
    );
    return new AtomicStore(member, table);
  }

  static isHeld(table: StoreTable, name: string): boolean {
    return table.viewOf(atomicName(name)).holders.size > 0;
  }

  /** Returns the store without opening it, or undefined if no member holds it. */
  static visit(table: StoreTable, name: string): AtomicStore | undefined {
    const member = AtomicStore.isHeld(table, name) ? table.heirOf(atomicName(name)) : undefined;
    return member && new AtomicStore(member, table);
  }

  /** Why this member serves nothing, if it is on the smaller side of a split. */
  get splitFault(): string | undefined {
    return this.#member.side.fault;
  }

  get rules(): StoreRules {
    return this.#member.rules;
  }

  /** Whether this member runs the batches. */
  get isServing(): boolean {
    return (this.#member.core.holder?.shardCount ?? 0) > 0;
  }

  /** The address of the member that runs the batches, as far as this member knows. */
  get holder(): string | undefined {
    return this.#member.directory.holderOf(0);
  }

  /** Whether this member only calls the store, and knows no member that holds it. */
  get lacksHolder(): boolean {
    return this.#member.role === "caller" && this.#member.directory.holders.size === 0;
  }

  isHeldBy(address: string): boolean {
    return this.#member.directory.holders.has(address);
  }

  /** Changes the option at this member. It may be called within a batch. */
  setMaxBytes(maxBytes: number): void {
    Object.assign(this.#member.rules, { maxBytes });
  }

  get journal(): StoreMember["journal"] {
    return this.#member.journal;
  }

  get isStopped(): boolean {
    return this.#member.stage !== "running";
  }

  /** After this time, a call to any other store would fail. A batch waits on, for up to a minute. */
  get timeoutMs(): number {
    return this.#member.rules.timeoutMs;
  }

  /** Why batches are not answered. It names no time, because a batch outlasts `timeoutMs`. */
  get waitCause(): string {
    const [store, context] = [this.#member, this.#context];
    const { fault } = store.side;
    if (fault !== undefined) return `${store.subject} has stopped here, because ${fault}`;
    const call = { store, context, operation: batchOf("", true) };
    const progress = store.core.calls.progressAt(call.operation);
    const reason = timeoutReason(call, progress, context.environment.now());
    return `${store.subject} does not answer: ${causeOf(call, reason, this.holder)}`;
  }

  /** Like `Store.ready`. */
  ready(options: WaitOptions = {}): Promise<void> {
    return this.#member.ready(options);
  }

  /** Like `Store.acceptOldCopies`. */
  acceptOldCopies(options: WaitOptions): Promise<number> {
    return this.#member.acceptOldCopies(options);
  }

  /**
   * Runs a batch once, and resolves with its answer when its writes are safe. Each character stands for one byte. If a
   * holder fails before it has answered, its successor gets `afterFailure` in place of the request.
   */
  call(
    request: string,
    isWrite: boolean,
    afterFailure: string,
    wantsGrants: boolean,
  ): Promise<GrantedAnswer> {
    return this.#member.caller.call(
      () => batchOf(request, isWrite, afterFailure, wantsGrants),
      (answer) => answer,
    );
  }

  /** Calls `collect` when the calls of this tick, or under load of this event-loop iteration, are about to be sent. */
  beforeFlush(collect: () => void): void {
    this.#context.mesh.beforeFlush(collect, this.#context.service);
  }

  /** Whether a read may be answered now with what was granted under this permit, and has not been revoked. */
  mayUse(permit: Permit, now: number): boolean {
    const { cache, holder } = this.#member.core;
    if (this.isStopped || !cache.mayUse(permit, 0, now)) return false;
    return !permit.lease.channel.isOwn || holder?.mayRead(0, now) === true;
  }
}

function batchOf(
  value: string,
  isWrite: boolean,
  valueAfterFailure?: string,
  wantsGrants?: boolean,
): Operation {
  return {
    name: isWrite ? "run" : "query",
    shard: 0,
    key: "",
    hash: 0,
    value,
    ttlMs: 0,
    ifVersion: undefined,
    expiryLagMs: 0,
    updateAgeMs: undefined,
    partOf: undefined,
    valueAfterFailure,
    wantsGrants,
  };
}
