// The waiters that have been woken, and have not retried yet.
//
// Redis serves a blocked client before it runs the next command. Here that takes a round trip to the client's agent, so
// a command that could see the item in between is held back.

import { UNIT, type Unit } from "../batch-format.js";
import { type CommandName, type CommandRecord, RECORDS } from "../command-records.js";
import { detached, unpack } from "../packing.js";
import type { Waiter } from "./waiter.js";
import { watchNameOf } from "./watches.js";

/**
 * The commands that are never held. Producers and workers send them for each job, so holding them would limit a queue
 * to one job for each round trip. Blocking commands keep their order through the waiting lines.
 */
const NEVER_HELD = new Set<string>([
  ...(["lpush", "lpushx", "rpush", "rpushx", "xack", "xadd", "zadd"] satisfies CommandName[]),
  ...namesWhere(({ flags, isScript }) => isScript || flags.has("blocking")),
]);
const FOR_ALL_KEYS = new Set(
  namesWhere(({ categories, keySpecs }) => categories.includes("keyspace") && !keySpecs.length),
);

function namesWhere(test: (record: CommandRecord) => boolean): string[] {
  return [...RECORDS.values()].filter(test).map(({ name }) => name);
}

/** A quick test before {@link WokenWaiters.holds}. */
export function mayBeHeld({ kind }: Unit, command: CommandRecord | undefined): boolean {
  if (kind === UNIT.command) return !NEVER_HELD.has(command?.name ?? "");
  return kind === UNIT.watch || kind === UNIT.transaction;
}

export class WokenWaiters {
  /** The time at which each waiter was woken. The earliest comes first. */
  readonly times = new Map<Waiter, number>();
  readonly #byKey = new Map<string, Set<Waiter>>();
  /** For each held lane, the time when it was first held. Later waiters do not hold it, so it cannot starve. */
  readonly #heldSince = new Map<string, number>();

  add(waiter: Waiter, nowMs: number): void {
    this.times.set(waiter, nowMs);
    for (const name of namesOf(waiter))
      this.#byKey.set(name, (this.#byKey.get(name) ?? new Set()).add(waiter));
  }

  delete(waiter: Waiter): boolean {
    if (!this.times.delete(waiter)) return false;
    for (const name of namesOf(waiter)) {
      const waiters = this.#byKey.get(name);
      waiters?.delete(waiter);
      if (waiters?.size === 0) this.#byKey.delete(name);
    }
    return true;
  }

  /** Whether a lane's next unit must wait for a retry. */
  holds(ticket: string, unit: Unit, nowMicros: number): boolean {
    if (this.times.size === 0) {
      if (this.#heldSince.size > 0) this.#heldSince.clear();
      return false;
    }
    const sinceMicros = this.#heldSince.get(ticket) ?? nowMicros;
    const isHeld = commandsOf(unit).some((words) =>
      this.#isAffected(unit.database, words, sinceMicros),
    );
    if (isHeld) this.#heldSince.set(detached(ticket), sinceMicros);
    else this.#heldSince.delete(ticket);
    return isHeld;
  }

  /** Any argument may be a key. A value that equals a key only delays its command. */
  #isAffected(database: number, [name = "", ...args]: string[], sinceMicros: number): boolean {
    if (NEVER_HELD.has(name.toLowerCase())) return false;
    const isEarlier = ({ arrivedMicros }: Waiter): boolean => arrivedMicros <= sinceMicros;
    if (FOR_ALL_KEYS.has(name.toLowerCase())) return [...this.times.keys()].some(isEarlier);
    return args.some((key) =>
      [...(this.#byKey.get(watchNameOf(database, key)) ?? [])].some(isEarlier),
    );
  }
}

/** Returns the names of the keys that a waiter's retry may change. */
function namesOf({ database, wait: { keys, target } }: Waiter): string[] {
  return (target === undefined ? keys : [...keys, target]).map((key) => watchNameOf(database, key));
}

function commandsOf({ kind, words }: Unit): string[][] {
  if (kind === UNIT.transaction) return words.slice(1).map((packed) => unpack(packed));
  return [kind === UNIT.watch ? ["watch", ...words] : words];
}
