// Provides a PostgreSQL connection for a lease: from the application's pool if possible, and otherwise a spare
// connection outside that pool.

import type { EventEmitter } from "node:events";
import { clearTimeout, setTimeout } from "../base/platform-timers.js";

/** The part of a `pg` client that a lease uses. */
export interface PostgresClient {
  /** Runs one statement. */
  query(text: string, values: unknown[]): Promise<{ rows: Record<string, unknown>[] }>;
  /** Releases the connection back to its pool, or closes the connection if `destroy` is true. */
  release(destroy?: boolean): void;
  /** Listens for the loss of the connection. */
  on(event: "error", listener: () => void): unknown;
  /** Removes a listener that was added with `on`. */
  off(event: "error", listener: () => void): unknown;
}

/** The part of a `pg` pool that a lease uses. */
export interface PostgresPool {
  /** Takes a connection from the pool. */
  connect(): Promise<PostgresClient>;
}

interface PgPool extends PostgresPool, EventEmitter {
  readonly options: object;
  readonly Client: new (options: object) => unknown;
  readonly waitingCount: number;
}

interface PgClient extends PostgresClient {
  readonly readyForQuery?: boolean;
  /**
   * Returns the connection's transaction status, which is "T" inside a transaction. Older versions of `pg` lack this
   * method.
   */
  getTransactionStatus?(): string | null;
}

const SPARE_CONNECT_TIMEOUT_MS = 10_000;
const MAX_PREPARING_STATEMENTS = 16;
const SPARES = new WeakMap<PostgresPool, PostgresPool>();

/**
 * Acquires a connection from the application's pool. If that pool is still exhausted after `patienceMs`, also tries a
 * spare connection outside the pool, and uses whichever is ready first.
 */
export async function anySession(pool: PostgresPool, patienceMs: number): Promise<PostgresClient> {
  const spare = spareOf(pool);
  if (spare === undefined) return await pool.connect();
  const shared = pool.connect();
  let timer: NodeJS.Timeout | undefined;
  const own = new Promise<PostgresClient>((resolve) => {
    timer = setTimeout(() => {
      if ((pool as PgPool).waitingCount > 0) resolve(spare.connect());
    }, patienceMs);
  });
  // If PostgreSQL rejects the extra connection outside the pool, keep waiting for the pool, which may still provide a
  // connection in time.
  const first = Promise.race([shared, own.catch(() => shared)]).finally(() => clearTimeout(timer));
  for (const request of [shared, own])
    request.then(async (each) => {
      if (each !== (await first.catch(ignore))) each.release();
    }, ignore);
  const client: PgClient = await first;
  if (client.getTransactionStatus?.() !== "T") return client;
  // The application left a transaction open on this connection, and a rollback would undo the lease's write. Use a
  // fresh connection instead.
  client.release();
  return await freshSession(pool);
}

/**
 * Acquires a connection outside the application's pool, so that the application has never used it. Falls back to the
 * pool if such a connection cannot be opened.
 */
export function freshSession(pool: PostgresPool): Promise<PostgresClient> {
  const spare = spareOf(pool);
  return spare === undefined ? pool.connect() : spare.connect().catch(() => pool.connect());
}

/**
 * Waits until the client has finished the statements that the pool's `connect` listeners sent, which may set the search
 * path. The pool hands out a client without waiting for those statements.
 */
export async function untilPrepared(client: PgClient): Promise<void> {
  for (let count = 0; client.readyForQuery === false && count < MAX_PREPARING_STATEMENTS; count++)
    await client.query("select", []);
}

/**
 * Returns a spare pool of one connection, with the options and listeners of the given `pg.Pool`. The spare pool closes
 * its connection after each use, so it needs no cleanup. Returns undefined if the given pool is not a `pg.Pool` or
 * overrides `connect`, because a custom `connect` may set up sessions in ways that cannot be copied.
 */
function spareOf(pool: PostgresPool): PostgresPool | undefined {
  if (SPARES.has(pool)) return SPARES.get(pool);
  let owner: object | null = pool;
  while (owner !== null && !Object.hasOwn(owner, "connect")) owner = Object.getPrototypeOf(owner);
  if (owner === null || !Object.hasOwn(owner, "newClient")) return undefined;
  const original = pool as PgPool;
  const spare = new (owner.constructor as new (options: object) => PgPool)({
    ...original.options,
    // Create clients from the original options object, because a copy of it would lack the password. The password
    // property is not enumerable, and the application may replace it later.
    Client: original.Client.bind(undefined, original.options),
    min: 0,
    max: 1,
    idleTimeoutMillis: 1,
    connectionTimeoutMillis: SPARE_CONNECT_TIMEOUT_MS,
  });
  for (const event of ["connect", "acquire", "release", "remove"])
    spare.on(event, (...values) => original.emit(event, ...values));
  SPARES.set(pool, spare.on("error", ignore));
  return spare;
}

function ignore(): void {}
