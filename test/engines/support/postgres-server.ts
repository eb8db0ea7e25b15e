// A real PostgreSQL server on loopback.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { type Child, start } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";

const DEBIAN = "/usr/lib/postgresql";
const IS_ROOT = process.getuid?.() === 0;

/** PostgreSQL and PgBouncer refuse to run as root. */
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
  #server: Child | undefined;

  static async start(): Promise<PostgresServer> {
    const [port] = await freePorts(1);
    const server = new PostgresServer(port as number);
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

  private constructor(port: number) {
    this.#port = port;
  }

  /** The options of a pool for that role. Only `guest` needs a password. */
  connection(user = "owner") {
    return { host: "127.0.0.1", port: this.#port, database: "postgres", user };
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

  /** Ends the server without a checkpoint, so that it recovers as after a crash. */
  async restart(): Promise<void> {
    await this.#end();
    const flags = ["-D", this.#folder, "-h", "127.0.0.1", "-p", String(this.#port), "-k", "", "-F"];
    this.#server = run("postgres", flags, this.#folder);
    await eventually(() => this.sql("select 1"), 60_000);
  }

  hang(): void {
    this.#signalAll("SIGSTOP");
  }

  resume(): void {
    this.#signalAll("SIGCONT");
  }

  async stop(): Promise<void> {
    await this.#end();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #end(): Promise<void> {
    this.resume();
    this.#server?.kill("SIGQUIT");
    await this.#server?.ended;
  }

  /** Each connection has a child process, in a process group of its own. */
  #signalAll(signal: NodeJS.Signals): void {
    if (this.#server === undefined || this.#server.hasEnded) return;
    this.#server.kill(signal);
    for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
      try {
        const status = readFileSync(`/proc/${pid}/status`, "utf8");
        if (status.includes(`\nPPid:\t${this.#server.pid}\n`)) process.kill(Number(pid), signal);
      } catch {
        // The process has ended.
      }
    }
  }
}
