// A lease store with one table row for each record. It avoids advisory locks, which break behind a connection pooler.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError } from "../base/core/errors.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import { knownOptions } from "../base/input/call-options.js";
import { checkedLease, DEFAULT_DURATION_MS, type Lease } from "./lease.js";
import {
  anySession,
  freshSession,
  type PostgresClient,
  type PostgresPool,
  untilPrepared,
} from "./postgres-sessions.js";

/** Options of {@link postgresLease}. */
export interface PostgresLeaseOptions {
  /**
   * The name of the table in lower case, optionally with its schema. The table is created if it is missing. Default
   * `gossip_leases`.
   */
  readonly table?: string | undefined;
  /**
   * How long a member may run a singleton without renewing its lease. This is also the failover delay after a crash.
   * Default 15,000; at least 100.
   */
  readonly durationMs?: number | undefined;
}

const TABLE = /^([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,62}$/;
const COLUMNS =
  "name text primary key, holder text not null, token bigint not null, duration_ms integer not null, revision bigint not null";
const FIND_SCHEMA =
  "select relnamespace::regnamespace::text as schema from pg_class where oid = $1::text::regclass";
/**
 * An SQL expression that forces a synchronous commit. An asynchronous commit can be lost if PostgreSQL crashes, and the
 * same fencing token would then be issued twice.
 */
const FLUSH =
  "set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'local'), true)";
const UNDEFINED_TABLE = "42P01";
const INSUFFICIENT_PRIVILEGE = "42501";
/** The error codes that the losing session gets when two sessions create the table concurrently. */
const ALREADY_CREATED: readonly unknown[] = ["23505", "42P07", "42710"];
const SERIALIZATION_FAILURE = "40001";
const LOCK_TIMEOUT = "55P03";
/**
 * PostgreSQL error codes that the state of a pooled session can cause: a different search path or role, a read-only
 * session, a failed transaction, or a short statement timeout. A statement that fails with such a code is retried on a
 * fresh session.
 */
const SESSION_FAULTS: readonly unknown[] = [
  UNDEFINED_TABLE,
  INSUFFICIENT_PRIVILEGE,
  "25006",
  "25P02",
  "57014",
];
/** PostgreSQL error codes with which a `do` block fails if PL/pgSQL is unavailable, or if the role may not use it. */
const PROBE_REFUSED: readonly unknown[] = [INSUFFICIENT_PRIVILEGE, "42601", "42704", "0A000"];
const MAX_PATIENCE_MS = 100;

type Row = Record<string, unknown>;

interface Statement {
  readonly text: string;
  readonly values: unknown[];
  /**
   * An optional statement that runs before `text`, and fails if the table cannot be locked in time. It is needed
   * because `text` waits for its table lock before it can set its own lock timeout.
   */
  readonly probe?: string;
}

/**
 * Returns a lease store for `peer.singleton` in PostgreSQL. It opens no transaction and changes no session settings, so
 * it works behind PgBouncer. You still own the pool: end it after the peer has left.
 *
 * @throws `GossipError` INVALID_OPTION
 */
export function postgresLease(pool: PostgresPool, options: PostgresLeaseOptions = {}): Lease {
  knownOptions("postgresLease", options, ["table", "durationMs"]);
  const { table = "gossip_leases", durationMs } = options;
  // Reject a pg Client: it also has `connect`, but can connect only one time.
  if (typeof pool?.connect !== "function" || "connectionParameters" in pool)
    throw new GossipError("INVALID_OPTION", "postgresLease needs a pool: pass new pg.Pool()");
  if (typeof table !== "string" || !TABLE.test(table)) {
    const message = "table must be a lower-case name such as gossip_leases or jobs.leases";
    throw new GossipError("INVALID_OPTION", message);
  }
  const rows = new LeaseTable(pool, table, durationMs ?? DEFAULT_DURATION_MS);
  return checkedLease({
    durationMs,
    async read(name, signal) {
      // Select the numbers as text, because the application may have installed its own parser for bigint.
      const select = (from: string): string =>
        `select holder, token::text, duration_ms::text, revision::text from ${from} where name = $1`;
      const row = await rows.query(signal, select, [name]);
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
      const insert = (into: string): string =>
        `insert into ${into} (name, holder, token, duration_ms, revision)
         select $1::text, $2::text, $3::bigint, $4::integer, 1 where ${rows.settings}
         on conflict (name) do nothing returning revision::text`;
      const update = (target: string): string =>
        `update ${target} set holder = $2, token = $3, duration_ms = $4, revision = revision + 1
         where name = $1 and revision = $5 and ${rows.settings} returning revision::text`;
      const row = await (revision === undefined
        ? rows.query(signal, insert, values)
        : rows.query(signal, update, [...values, revision]));
      return row && String(row["revision"]);
    },
  });
}

/**
 * Runs statements on the lease table. It resolves the table's schema on first use, and creates the table if it is
 * missing.
 */
class LeaseTable {
  /** An always-true SQL condition that sets the lock timeout and synchronous commit for the current statement only. */
  readonly settings: string;
  readonly #pool: PostgresPool;
  readonly #name: string;
  readonly #quoted: string;
  readonly #limitWait: string;
  readonly #patienceMs: number;
  #qualified: string | undefined;

  constructor(pool: PostgresPool, name: string, durationMs: number) {
    this.#pool = pool;
    this.#name = name;
    this.#quoted = `"${name.replace(".", '"."')}"`;
    if (name.includes(".")) this.#qualified = this.#quoted;
    // Limit the waits for a pooled connection and for a table lock, so that both end before a lease read or write times
    // out. That timeout is a quarter of the lease duration.
    this.#patienceMs = Math.min(MAX_PATIENCE_MS, durationMs / 16);
    this.#limitWait = `set_config('lock_timeout', '${Math.ceil(durationMs / 8)}', true)`;
    this.settings = `${this.#limitWait} || ${FLUSH} is not null`;
  }

  async query(
    signal: AbortSignal,
    textFor: (table: string) => string,
    values: unknown[],
  ): Promise<Row | undefined> {
    try {
      if (this.#qualified === undefined) {
        const row = await this.#run(signal, { text: FIND_SCHEMA, values: [this.#quoted] });
        this.#qualified ??= `${row?.["schema"]}.${this.#quoted}`;
      }
      const probe = this.#probe(`lock table ${this.#qualified} in row exclusive mode`);
      return await this.#run(signal, { text: textFor(this.#qualified), values, probe });
    } catch (error) {
      throw withAdvice(error, this.#name);
    }
  }

  async #run(signal: AbortSignal, statement: Statement): Promise<Row | undefined> {
    const fresh = (each: Statement) => query(() => freshSession(this.#pool), signal, each);
    try {
      return await query(() => anySession(this.#pool, this.#patienceMs), signal, statement);
    } catch (error) {
      if (!SESSION_FAULTS.includes(thrownCode(error))) throw error;
    }
    try {
      return await fresh(statement);
    } catch (error) {
      if (thrownCode(error) !== UNDEFINED_TABLE) throw error;
    }
    const text = `create table if not exists ${this.#qualified ?? this.#quoted} (${COLUMNS})`;
    await fresh({ text, values: [], probe: this.#probe(text) }).catch(unless(ALREADY_CREATED));
    return await fresh(statement);
  }

  #probe(text: string): string {
    return `do $probe$ begin perform ${this.#limitWait}; ${text}; end $probe$`;
  }
}

/**
 * Runs one statement. An abort closes the connection, because hanging statements would otherwise exhaust the
 * application's pool.
 */
async function query(
  connect: () => Promise<PostgresClient>,
  signal: AbortSignal,
  statement: Statement,
): Promise<Row | undefined> {
  signal.throwIfAborted();
  const client = await connect();
  let isReleased = false;
  const release = (destroy: boolean): void => {
    if (!isReleased) client.release(destroy);
    isReleased = true;
  };
  // Without an error listener, a lost connection would crash the process.
  const destroy = (): void => release(true);
  client.on("error", destroy);
  const stopListening = onAbort(signal, destroy);
  try {
    signal.throwIfAborted();
    await untilPrepared(client);
    if (statement.probe) await client.query(statement.probe, []).catch(unless(PROBE_REFUSED));
    signal.throwIfAborted();
    return (await client.query(statement.text, statement.values)).rows[0];
  } catch (error) {
    // At isolation levels above "read committed", a concurrent write causes a serialization failure. Retry, because the
    // next snapshot includes that write.
    if (thrownCode(error) !== SERIALIZATION_FAILURE) {
      // Discard the connection after any error but a lock timeout, because the server may be closing it.
      if (!signal.aborted && thrownCode(error) !== LOCK_TIMEOUT) destroy();
      throw error;
    }
  } finally {
    stopListening();
    release(false);
    client.off("error", destroy);
  }
  return await query(connect, signal, statement);
}

/** Returns an error handler that ignores errors with one of `codes`, and rethrows all others. */
function unless(codes: readonly unknown[]): (error: unknown) => void {
  return (error) => {
    if (!codes.includes(thrownCode(error))) throw error;
  };
}

function withAdvice(cause: unknown, table: string): GossipError {
  const advice =
    thrownCode(cause) === INSUFFICIENT_PRIVILEGE
      ? `. As the owner, run: create table if not exists ${table} (${COLUMNS}); grant select, insert, update on ${table} to the pool's role`
      : "";
  // If a host name has several addresses and all refuse the connection, the error has a code but no message.
  const text = thrownText(cause) || thrownCode(cause);
  return new GossipError("LEASE_FAILED", `PostgreSQL: ${text}${advice}`, { cause });
}
