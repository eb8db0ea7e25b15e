// A bounded pool of gRPC connections, one for each address: the least recently used idle one makes
// room for a new one, and a call that finds all of them busy waits.

import type { Limits } from "../../base/core/limits.js";
import { type ConnectionSetup, Http2Connection } from "../connections/http2-connection.js";

/** A connection, lent to a call until it is given back. */
export interface PooledConnection {
  readonly address: string;
  readonly connection: Http2Connection;
  /** True when an earlier call on it was answered: what fails now may be a stale connection. */
  readonly hasAnswered: boolean;
}

interface Entry extends PooledConnection {
  hasAnswered: boolean;
  calls: number;
  /** No longer in the pool: closed when its last call ends. */
  isRetired: boolean;
}

interface Waiter {
  readonly address: string;
  readonly onConnection: (pooled: PooledConnection) => void;
}

type PoolLimits = Pick<Limits, "maxConnections" | "maxMessageBytes">;

/** The pool of outbound connections. */
export class GrpcPool {
  /** The size limit of a received message. */
  readonly maxMessageBytes: number;
  readonly #maxConnections: number;
  readonly #setup: ConnectionSetup;
  /** In the order of their last use. */
  readonly #entries = new Map<string, Entry>();
  readonly #retired = new Set<Entry>();
  readonly #waiters = new Set<Waiter>();
  #isClosed = false;

  constructor({ maxConnections, maxMessageBytes }: PoolLimits, setup: ConnectionSetup) {
    this.#maxConnections = maxConnections;
    this.maxMessageBytes = maxMessageBytes;
    this.#setup = setup;
  }

  get size(): number {
    return this.#entries.size + this.#retired.size;
  }

  /** Whether the pool has a usable connection to the address. */
  isConnectedTo(address: string): boolean {
    return this.#entries.get(address)?.connection.isUsable === true;
  }

  /**
   * Lends the connection to `address`: at once, or when one of the others becomes idle. Returns a
   * function that ends the wait.
   */
  borrow(address: string, onConnection: (pooled: PooledConnection) => void): () => void {
    const waiter = { address, onConnection };
    this.#waiters.add(waiter);
    this.#serve(waiter);
    return () => this.#waiters.delete(waiter);
  }

  /** Takes a connection back after a call that was answered. */
  giveBack(pooled: PooledConnection): void {
    const entry = pooled as Entry;
    entry.hasAnswered = true;
    this.#onCallEnded(entry);
  }

  /** Takes back a connection that may be broken. It is not lent again: the next call opens a new one. */
  giveBackBroken(pooled: PooledConnection): void {
    const entry = pooled as Entry;
    if (!entry.isRetired && !this.#isClosed) this.#retire(entry);
    this.#onCallEnded(entry);
  }

  /** Closes all connections and stops lending. */
  close(): void {
    this.#isClosed = true;
    this.#waiters.clear();
    for (const { connection } of [...this.#entries.values(), ...this.#retired]) connection.close();
    this.#entries.clear();
    this.#retired.clear();
  }

  #onCallEnded(entry: Entry): void {
    entry.calls -= 1;
    if (entry.isRetired && entry.calls === 0 && this.#retired.delete(entry)) {
      entry.connection.close();
    }
    // Try every waiter: one behind a blocked waiter may want an address that is now connected.
    for (const waiter of this.#waiters) this.#serve(waiter);
  }

  #serve(waiter: Waiter): void {
    if (this.#isClosed) return;
    const entry = this.#find(waiter.address);
    if (entry === undefined) return;
    this.#waiters.delete(waiter);
    entry.calls += 1;
    waiter.onConnection(entry);
  }

  #find(address: string): Entry | undefined {
    const held = this.#entries.get(address);
    if (held?.connection.isUsable === true) {
      this.#entries.delete(address);
      this.#entries.set(address, held);
      return held;
    }
    if (held !== undefined) this.#retire(held);
    if (this.size >= this.#maxConnections && !this.#closeIdle()) return undefined;
    const connection = new Http2Connection({ address }, this.#setup);
    const entry = { address, connection, hasAnswered: false, calls: 0, isRetired: false };
    this.#entries.set(address, entry);
    return entry;
  }

  /** Stops lending the connection, and closes it when its last call ends. */
  #retire(entry: Entry): void {
    entry.isRetired = true;
    this.#entries.delete(entry.address);
    if (entry.calls > 0) this.#retired.add(entry);
    else entry.connection.close();
  }

  /** Closes the least recently used idle connection. Returns false if none is idle. */
  #closeIdle(): boolean {
    for (const entry of this.#entries.values()) {
      if (entry.calls > 0) continue;
      this.#entries.delete(entry.address);
      entry.connection.close();
      return true;
    }
    return false;
  }
}
