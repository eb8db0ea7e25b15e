// A real PostgreSQL server on loopback. A benchmark uses this class too, so it must work outside a test.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import { type Child, start } from "../../support/child.js";
import { freePorts } from "../../support/hosts.js";

const DEBIAN = "/usr/lib/postgresql";
const IS_ROOT = process.getuid?.() === 0;

/**
 * Starts a PostgreSQL program. If this process runs as root, the program runs as the user `postgres`, because
 * PostgreSQL and PgBouncer refuse to run as root.
 */
function run(name: string, args: readonly string[], cwd: string): Child {
  const version = existsSync(DEBIAN) ? readdirSync(DEBIAN).sort().at(-1) : undefined;
  const paths = [join(DEBIAN, version ?? "", "bin", name), join("/usr/sbin", name)];
  const program = paths.find((path) => existsSync(path)) ?? name;
  const user = ["--reuid=postgres", "--regid=postgres", "--clear-groups"];
  return IS_ROOT
    ? start("setpriv", [...user, program, ...args], { cwd })
    : start(program, args, { cwd });
}

export class PostgresServer {
  readonly #folder = mkdtempSync(join(tmpdir(), "gossip-postgres-"));
  readonly #port: number;
  readonly #syncs: boolean;
  #server: Child | undefined;

  /** With `syncs`, it writes each commit to the disk, as it does by default. */
  static async start({ syncs = false } = {}): Promise<PostgresServer> {
    const [port] = await freePorts(1);
    const server = new PostgresServer(port as number, syncs);
    const folder = server.#folder;
    if (IS_ROOT) execFileSync("chown", ["postgres", folder]);
    const flags = [
      "--auth=trust",
      "--username=owner",
      "--encoding=UTF8",
      "--locale=C",
      "--no-sync",
    ];
    const { code, stderr } = await run("initdb", [...flags, folder], folder).ended;
    if (code !== 0) throw new Error(`initdb failed. Is postgresql installed?\n${stderr}`);
    const rules = "host all guest 127.0.0.1/32 password\nhost all all 127.0.0.1/32 trust\n";
    writeFileSync(join(folder, "pg_hba.conf"), rules);
    await server.restart();
    return server;
  }

  private constructor(port: number, syncs: boolean) {
    this.#port = port;
    this.#syncs = syncs;
  }

  /** Returns the pool options for connecting as `user`. Only `guest` needs a password. */
  connection(user = "owner") {
    return { host: "127.0.0.1", port: this.#port, database: "postgres", user };
  }

  get url(): string {
    return `postgres://owner@127.0.0.1:${this.#port}/postgres`;
  }

  /** Creates the table of connect-pg-simple. */
  async createSessionTable(): Promise<void> {
    const file = createRequire(import.meta.url).resolve("connect-pg-simple/table.sql");
    await this.sql(readFileSync(file, "utf8"));
  }

  async sql(text: string) {
    const client = new pg.Client(this.connection());
    await client.connect();
    return (await client.query(text).finally(() => client.end())).rows;
  }

  /** Starts PgBouncer in transaction mode, with one connection to the server. */
  async startBouncer() {
    const [port] = await freePorts(1);
    const settings = `[databases]
postgres = host=127.0.0.1 port=${this.#port} user=owner pool_size=1
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
`;
    writeFileSync(join(this.#folder, "pgbouncer.ini"), settings);
    return { port, child: run("pgbouncer", ["pgbouncer.ini"], this.#folder) };
  }

  /** Stops the server without a checkpoint and starts it again, so that it goes through crash recovery. */
  async restart(): Promise<void> {
    await this.crash();
    const flags = ["-D", this.#folder, "-h", "127.0.0.1", "-p", String(this.#port), "-k", ""];
    if (!this.#syncs) flags.push("-F");
    this.#server = run("postgres", flags, this.#folder);
    while (!(await this.sql("select 1").catch(() => false))) {
      if (this.#server.hasEnded) throw new Error(`postgres did not start\n${this.#server.stderr}`);
      await pause(20);
    }
  }

  hang(): void {
    this.#signalAll("SIGSTOP");
  }

  resume(): void {
    this.#signalAll("SIGCONT");
  }

  async stop(): Promise<void> {
    await this.crash();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Stops the server immediately, and keeps its files for `restart`. */
  async crash(): Promise<void> {
    this.resume();
    this.#server?.kill("SIGQUIT");
    await this.#server?.ended;
  }

  /**
   * Returns the PIDs of the server and its children. Each connection has a child process in a separate process group.
   */
  pids(): number[] {
    if (this.#server === undefined || this.#server.hasEnded) return [];
    const { pid } = this.#server;
    const all = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
    return [pid, ...all.map(Number).filter((other) => isChildOf(other, pid))];
  }

  #signalAll(signal: NodeJS.Signals): void {
    // Signal the main process first, so that after SIGSTOP it cannot fork a child that `pids()` would miss.
    this.#server?.kill(signal);
    for (const pid of this.pids().slice(1)) {
      try {
        process.kill(pid, signal);
      } catch {
        // The process has already exited, so it needs no signal.
      }
    }
  }
}

function isChildOf(pid: number, parent: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/status`, "utf8").includes(`\nPPid:\t${parent}\n`);
  } catch {
    return false; // The process has already exited.
  }
}
