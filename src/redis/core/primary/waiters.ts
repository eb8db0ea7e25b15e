// The blocked clients, in their order of arrival. A write wakes as many as can be served, and each then sends its
// command again. So nothing is ever popped for a client whose agent has died.
//
// This state is not replicated. An agent sends its blocked commands again when the primary has changed.

import type { Session } from "../commands/session.js";
import type { Address } from "../data/value.js";
import { detached } from "../packing.js";
import type { Waiter } from "./waiter.js";
import { watchNameOf } from "./watches.js";
import { WokenWaiters } from "./woken-waiters.js";

/** An agent that does not retry a woken client within this time is skipped, because it may be paused or dead. */
const RETRY_MS = 250;
/**
 * While a key has fewer items than this, one agent's clients are woken at a time, so that items go out in the clients'
 * order of arrival. From this number on, clients of all agents are woken together, because taking turns would be slow.
 */
const MANY_ITEMS = 16;

/** The waiters for one key. */
interface Queue {
  readonly database: number;
  readonly key: string;
  readonly lines: Map<string | undefined, Set<Waiter>>;
}

export class Waiters {
  readonly woken = new WokenWaiters();
  readonly #byTicket = new Map<string, Waiter>();
  readonly #queues = new Map<string, Queue>();
  readonly #changed = new Set<Queue>();

  get dueAtMs(): number {
    for (const atMs of this.woken.times.values()) return atMs + RETRY_MS;
    return Infinity;
  }

  /** A client that is waiting already keeps its place. */
  add(waiter: Waiter): void {
    const known = this.#byTicket.get(waiter.ticket);
    if (known !== undefined) {
      if (this.woken.delete(known)) this.#markChanged(known);
      return;
    }
    const { ticket, database, wait } = waiter;
    this.#byTicket.set(ticket, waiter);
    for (const key of wait.keys) {
      const name = watchNameOf(database, key);
      const queue = this.#queues.get(name) ?? { database, key: detached(key), lines: new Map() };
      this.#queues.set(detached(name), queue);
      queue.lines.set(wait.line, (queue.lines.get(wait.line) ?? new Set()).add(waiter));
    }
  }

  remove(ticket: string): void {
    const waiter = this.#byTicket.get(ticket);
    if (waiter === undefined) return;
    this.#byTicket.delete(ticket);
    this.woken.delete(waiter);
    this.#markChanged(waiter);
    const { database, wait } = waiter;
    for (const key of wait.keys) {
      const name = watchNameOf(database, key);
      const lines = this.#queues.get(name)?.lines;
      lines?.get(wait.line)?.delete(waiter);
      if (lines?.get(wait.line)?.size === 0) lines.delete(wait.line);
      if (lines?.size === 0) this.#queues.delete(name);
    }
  }

  removeAllOf(agent: string): void {
    for (const waiter of this.#byTicket.values())
      if (waiter.agent === agent) this.remove(waiter.ticket);
  }

  /** Returns the agents that have not retried a woken client in time. */
  lateAgents(nowMs: number): Set<string> {
    const late = [...this.woken.times].filter(([, atMs]) => atMs + RETRY_MS <= nowMs);
    return new Set(late.map(([{ agent }]) => agent));
  }

  countAhead(ticket: string, database: number, key: string, line: string): number {
    const waiters = this.#queues.get(watchNameOf(database, key))?.lines.get(line);
    const own = this.#byTicket.get(ticket);
    if (waiters === undefined || own === undefined) return waiters?.size ?? 0;
    let count = 0;
    for (const waiter of waiters) {
      if (waiter === own) break;
      count += 1;
    }
    return count;
  }

  onChanged({ database, key }: Pick<Address, "database" | "key">): void {
    const queue =
      this.#queues.size === 0 ? undefined : this.#queues.get(watchNameOf(database, key));
    if (queue !== undefined) this.#changed.add(queue);
  }

  /** Adds to `woken` the waiters that the changes since the last call have woken. */
  wake(db: Session, woken: Waiter[]): void {
    if (this.#changed.size === 0) return;
    for (const { database, key, lines } of this.#changed) {
      db.database = database;
      for (const [line, waiters] of lines) {
        for (const waiter of line === undefined
          ? servable(db, key, waiters)
          : firstOf(db, key, waiters)) {
          if (this.woken.times.has(waiter)) continue;
          this.woken.add(waiter, db.nowMs);
          woken.push(waiter);
        }
      }
    }
    this.#changed.clear();
  }

  #markChanged({ database, wait }: Waiter): void {
    for (const key of wait.keys) this.onChanged({ database, key });
  }
}

function servable(db: Session, key: string, waiters: ReadonlySet<Waiter>): Waiter[] {
  return [...waiters].filter(({ wait }) => wait.supply(db, key) > 0);
}

/** Returns the waiters to wake: those that have waited longest, up to the number that the key can serve. */
function firstOf(db: Session, key: string, waiters: ReadonlySet<Waiter>): Waiter[] {
  const first: Waiter[] = [];
  for (const waiter of waiters) {
    const supply = waiter.wait.supply(db, key);
    const isNextInTurn = supply >= MANY_ITEMS || waiter.agent === (first[0] ?? waiter).agent;
    if (supply <= first.length || !isNextInTurn) break;
    first.push(waiter);
  }
  return first;
}
