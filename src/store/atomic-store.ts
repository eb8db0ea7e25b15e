// An atomic store at a member that has opened it: sends batches to the program at the holder.

import type { WaitOptions } from "../base/time/waits.js";
import type { StoreRules } from "./core/context/store-context.js";
import { atomicName } from "./core/model/atomic-stores.js";
import type { Operation } from "./core/model/operation.js";
import type { AtomicUser } from "./core/store-core.js";
import type { StoreMember } from "./store-member.js";
import { settingsOf } from "./store-options.js";
import type { StoreTable } from "./store-table.js";
import type { StoreOptions } from "./store-types.js";

export type AtomicOptions = {
  readonly [Name in keyof StoreRules]?: StoreRules[Name] | undefined;
} & Pick<StoreOptions, "onError">;

export class AtomicStore {
  readonly #member: StoreMember;

  private constructor(member: StoreMember) {
    this.#member = member;
  }

  /**
   * Opens the store. A one-off member only calls it.
   *
   * @throws GossipError INVALID_OPTION
   */
  static open(
    table: StoreTable,
    name: string,
    options: AtomicOptions,
    user: AtomicUser,
  ): AtomicStore {
    const { whenFull, onError } = options;
    // "evict-expiring" never evicts keys without a lifetime, so it takes the defaults of "refuse", such as a journal.
    const common = { ...options, whenFull: whenFull === "evict-expiring" ? "refuse" : whenFull };
    const rules = settingsOf(common, undefined);
    const member = table.members.get(atomicName(name)) ?? table.add(atomicName(name));
    member.core.atomicUser = user;
    if (onError !== undefined) member.faults.setListener(onError);
    member.open({ ...rules, whenFull: whenFull ?? rules.whenFull }, !table.context.isOneOff);
    return new AtomicStore(member);
  }

  static isHeld(table: StoreTable, name: string): boolean {
    return table.viewOf(atomicName(name)).holders.size > 0;
  }

  /** Returns the store without opening it, or undefined if no member holds it. */
  static visit(table: StoreTable, name: string): AtomicStore | undefined {
    const member = AtomicStore.isHeld(table, name) ? table.heirOf(atomicName(name)) : undefined;
    return member && new AtomicStore(member);
  }

  /** Why this member serves nothing, if it is on the smaller side of a split. */
  get splitFault(): string | undefined {
    return this.#member.side.fault;
  }

  /** Like `Store.ready`. */
  ready(options: WaitOptions = {}): Promise<void> {
    return this.#member.ready(options);
  }

  /** Like `Store.acceptOldCopies`. */
  acceptOldCopies(options: WaitOptions): Promise<number> {
    return this.#member.acceptOldCopies(options);
  }

  /** Runs a batch once, and resolves with its answer when its writes are safe. Each character stands for one byte. */
  call(request: string, isWrite: boolean): Promise<string> {
    const operation: Operation = {
      name: isWrite ? "run" : "query",
      shard: 0,
      key: "",
      hash: 0,
      value: request,
      ttlMs: 0,
      ifVersion: undefined,
      expiryLagMs: 0,
      updateAgeMs: undefined,
      partOf: undefined,
    };
    return this.#member.caller.call(
      () => operation,
      ({ value = "" }) => value,
    );
  }
}
