// A bounded pool of gRPC connections, one for each address. When the pool is full, the least recently used idle
// connection is closed. If all connections are busy, a call waits.

import type { Limits } from "../../base/core/limits.js";
import { type ConnectionSetup, Http2Connection } from "../connections/http2-connection.js";

/** A connection that a call has borrowed from the pool, and must give back when it ends. */
export interface PooledConnection {
  readonly address: string;
  readonly connection: Http2Connection;
  /**
   * True if an earlier call on this connection was answered. If the current call then fails, the cause may only be that
   * the connection has gone stale.
   */
  readonly hasAnswered: boolean;
}

interface Entry extends PooledConnection {
  hasAnswered: boolean;
  calls: number;
  /** True if the connection is not lent to further calls. It is closed when its last call ends. */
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
  /** The connections by address, least recently used first. */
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
   * Lends a connection to `address`: immediately, or if the pool is full, when another connection becomes idle. Returns
   * a function that cancels the wait.
   */
  borrow(address: string, onConnection: (pooled: PooledConnection) => void): () => void {
    const waiter = { address, onConnection };
    this.#waiters.add(waiter);
    this.#serve(waiter);
    return () => this.#waiters.delete(waiter);
  }

  /** Returns a borrowed connection to the pool after its call was answered. */
  giveBack(pooled: PooledConnection): void {
    const entry = pooled as Entry;
    entry.hasAnswered = true;
    this.#onCallEnded(entry);
  }

  /**
   * Returns a borrowed connection that may be broken to the pool. The pool does not lend it again, and opens a new
   * connection for the next call.
   */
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
    // Try to serve every waiting call, not only the first. Even if the first still has no connection, a later call may
    // want an address that is now connected.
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
