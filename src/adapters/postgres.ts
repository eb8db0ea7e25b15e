// `gossip/postgres`: keeps the lease of each singleton in a row. Advisory locks would break behind a pooler.

import { onAbort } from "../base/abort-listeners.js";
import { knownOptions } from "../base/call-options.js";
import { GossipError } from "../base/core/errors.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import { checkedLease, type Lease } from "../shards/lease.js";

/** The part of a `pg` client that a lease uses. */
export interface PostgresClient {
  /** Runs one statement. */
  query(text: string, values: unknown[]): Promise<{ rows: Record<string, unknown>[] }>;
  /** Returns the connection to its pool, or closes it. */
  release(destroy?: boolean): void;
  /** Listens for the loss of the connection. */
  on(event: "error", listener: () => void): unknown;
  /** Removes that listener. */
  off(event: "error", listener: () => void): unknown;
}

/** The part of a `pg` pool that a lease uses. */
export interface PostgresPool {
  /** Takes a connection from the pool. */
  connect(): Promise<PostgresClient>;
}

/** Options of {@link postgresLease}. */
export interface PostgresLeaseOptions {
  /** The table, optionally with its schema, in lower case. It is created if it is missing. Default `gossip_leases`. */
  readonly table?: string | undefined;
  /** How long a holder may run without a renewal, and so the wait after a crash. Default 15,000; at least 100. */
  readonly durationMs?: number | undefined;
}

const TABLE = /^([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,62}$/;
const COLUMNS =
  "name text primary key, holder text not null, token bigint not null, duration_ms integer not null, revision bigint not null";
const UNDEFINED_TABLE = "42P01";
const INSUFFICIENT_PRIVILEGE = "42501";
/** What the loser gets when two sessions create the table at once. */
const ALREADY_CREATED: readonly unknown[] = ["23505", "42P07", "42710"];

/**
 * A lease store for `peer.singleton` in PostgreSQL. Each call is one statement, so it works behind PgBouncer.
 * The pool stays yours: end it after the peer has left.
 *
 * @throws `GossipError` INVALID_OPTION
 */
export function postgresLease(pool: PostgresPool, options: PostgresLeaseOptions = {}): Lease {
  knownOptions("postgresLease", options, ["table", "durationMs"]);
  const { table = "gossip_leases", durationMs } = options;
  // A pg Client has `connect` too, but can do it only once.
  if (typeof pool?.connect !== "function" || "connectionParameters" in pool)
    throw new GossipError("INVALID_OPTION", "postgresLease needs a pool: pass new pg.Pool()");
  if (typeof table !== "string" || !TABLE.test(table)) {
    const message = "table must be a lower-case name such as gossip_leases or jobs.leases";
    throw new GossipError("INVALID_OPTION", message);
  }
  const quoted = `"${table.replace(".", '"."')}"`;
  const run = (signal: AbortSignal, text: string, values: unknown[]): Promise<Row | undefined> =>
    query(pool, signal, text, values)
      .catch(async (error: unknown) => {
        if (thrownCode(error) !== UNDEFINED_TABLE) throw error;
        await createTable(pool, signal, quoted);
        return await query(pool, signal, text, values);
      })
      .catch((error: unknown) => Promise.reject(withAdvice(error, table)));
  return checkedLease({
    durationMs,
    async read(name, signal) {
      // As text, because the application may have its own parser for bigint.
      const text = `select holder, token::text, duration_ms::text, revision::text from ${quoted} where name = $1`;
      const row = await run(signal, text, [name]);
      return (
        row && {
          holder: String(row["holder"]),
          token: Number(row["token"]),
          durationMs: Number(row["duration_ms"]),
          revision: String(row["revision"]),
        }
      );
    },
    async write(name, record, revision, signal) {
      const values = [name, record.holder, record.token, record.durationMs];
      const row = await (revision === undefined
        ? run(
            signal,
            `insert into ${quoted} (name, holder, token, duration_ms, revision) values ($1, $2, $3, $4, 1)
             on conflict (name) do nothing returning revision::text`,
            values,
          )
        : run(
            signal,
            `update ${quoted} set holder = $2, token = $3, duration_ms = $4, revision = revision + 1
             where name = $1 and revision = $5 returning revision::text`,
            [...values, revision],
          ));
      return row && String(row["revision"]);
    },
  });
}

type Row = Record<string, unknown>;

/** An abort closes the connection, or statements that hang would fill the application's pool. */
async function query(
  pool: PostgresPool,
  signal: AbortSignal,
  text: string,
  values: unknown[],
): Promise<Row | undefined> {
  signal.throwIfAborted();
  const client = await pool.connect();
  let isReleased = false;
  const release = (destroy: boolean): void => {
    if (!isReleased) client.release(destroy);
    isReleased = true;
  };
  // Without a listener, a lost connection would end the process.
  const destroy = (): void => release(true);
  client.on("error", destroy);
  const stopListening = onAbort(signal, destroy);
  try {
    signal.throwIfAborted();
    return (await client.query(text, values)).rows[0];
  } catch (error) {
    // The server may be closing this connection.
    destroy();
    throw error;
  } finally {
    stopListening();
    release(false);
    client.off("error", destroy);
  }
}

async function createTable(pool: PostgresPool, signal: AbortSignal, table: string): Promise<void> {
  try {
    await query(pool, signal, `create table if not exists ${table} (${COLUMNS})`, []);
  } catch (error) {
    if (!ALREADY_CREATED.includes(thrownCode(error))) throw error;
  }
}

function withAdvice(cause: unknown, table: string): GossipError {
  const advice =
    thrownCode(cause) === INSUFFICIENT_PRIVILEGE
      ? `. As the owner, run: create table if not exists ${table} (${COLUMNS}); grant select, insert, update on ${table} to the pool's role`
      : "";
  // A refused connection to a name with several addresses has a code, but no message.
  const text = thrownText(cause) || thrownCode(cause);
  return new GossipError("LEASE_FAILED", `PostgreSQL: ${text}${advice}`, { cause });
}
