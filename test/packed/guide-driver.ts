// Runs a framework's example in its development server, and as its production build.
//
// The program must answer `/` with "Hello, visit N", where N is counted per session, and must set the header
// `ratelimit-remaining`. It must schedule `() => console.log("report")` with the cron expression "0 * * * *". The test
// adds two routes. `/members` answers with the number of members. `/slow` runs SLOW_REQUEST, uses a store, and answers
// "finished".

import { cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { ROOT } from "../files/packages.js";
import { startNode } from "../support/child.js";
import { freePorts } from "../support/hosts.js";
import { blocksOf } from "../support/markdown.js";
import { ENVIRONMENT, PATIENCE, Replicas } from "./replicas.js";

const SAVES = 5;

/**
 * Source code for a slow request handler. It sends SIGTERM to its own process, and then keeps running for three
 * seconds. A shutdown that does not wait for requests would cut it off.
 */
export const SLOW_REQUEST = `
  process.kill(process.pid, "SIGTERM");
  await new Promise((resolve) => setTimeout(resolve, 3_000));`;

/**
 * Creates a temporary project from `sources` and `files`. A source is a folder of examples, or a guide. A guide
 * contributes each code block whose first line names a file.
 */
export function projectOf(sources: string[], files: Record<string, string> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "gossip-example-"));
  const guides = sources.filter((source) => source.endsWith(".md"));
  for (const source of sources.filter((each) => !guides.includes(each)))
    cpSync(join(ROOT, source), folder, { recursive: true });
  const blocks = guides
    .flatMap((guide) => blocksOf(guide, "js"))
    .map((code) => [/^\/\/ (\S+)\n/.exec(code)?.[1], code])
    .filter(([name]) => name !== undefined);
  const manifest = ["package.json", JSON.stringify({ private: true, type: "module" })];
  for (const [name, text] of [manifest, ...blocks, ...Object.entries(files)]) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

/**
 * A simulated browser with a session cookie. Each visit asserts that the session's visit count has risen and that the
 * remaining rate limit has fallen.
 */
class Visitor {
  #cookie = "";
  #visits = 0;
  #remaining = Infinity;

  /** Returns the greeting, or undefined if the server does not answer with a page. */
  async visit(url: string): Promise<string | undefined> {
    const headers = { cookie: this.#cookie, connection: "close" };
    const response = await fetch(url, { headers }).catch(() => undefined);
    const text = (await response?.text().catch(() => "")) ?? "";
    const [, greeting, visits] = /^(.+), visit (\d+)$/.exec(text) ?? [];
    if (greeting === undefined) return undefined;
    const remaining = Number(response.headers.get("ratelimit-remaining") ?? Number.NaN);
    // The counters may change by more than one, because a request that a restart interrupted may also have been
    // counted. The assertions are soft, because the caller's poll would retry and hide a thrown failure.
    expect.soft(Number(visits), "the session's visits").toBeGreaterThan(this.#visits);
    expect.soft(remaining, "the remaining requests").toBeLessThan(this.#remaining);
    this.#cookie = response.headers.get("set-cookie")?.split(";")[0] ?? this.#cookie;
    this.#visits = Number(visits);
    this.#remaining = remaining;
    return greeting;
  }
}

interface DevServer {
  readonly folder: string;
  /** Returns the Node.js arguments that start the server. The port is also passed in `PORT`. */
  readonly argv: (port: number) => string[];
  /** The source files that the test edits to trigger a reload. They contain the greeting text and the cron job. */
  readonly files: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * Starts a development server, and edits its source files five times to trigger reloads. Asserts that afterwards the
 * cluster has one member, the session has survived, the latest code runs, and the cron job is not duplicated. Returns
 * the server and its URL.
 */
export async function checkSaves({ folder, argv, files, env }: DevServer) {
  const sources = files.map((file) => [
    join(folder, file),
    readFileSync(join(folder, file), "utf8"),
  ]);
  const save = (edition: number): void => {
    for (const [path, source] of sources) writeFileSync(path, editionOf(source, edition));
  };
  save(0);
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const development = { NODE_ENV: undefined, GOSSIP_DEV: "true", PORT: `${port}`, NO_COLOR: "1" };
  const server = startNode(argv(port), {
    cwd: folder,
    env: { ...ENVIRONMENT, ...development, ...env },
  });
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.error(server.stdout, server.stderr);
    // Use SIGTERM, because SIGKILL would leave the development server's child process running.
    server.kill("SIGTERM");
    await expect
      .poll(() => server.hasEnded, PATIENCE)
      .toBe(true)
      .finally(() => server.stop());
    for (const [path, source] of sources) writeFileSync(path, source);
  });

  const visitor = new Visitor();
  const runs = () => server.stdout.match(/job of edition \d+ at \d+/g) ?? [];
  const runsOf = (edition: number) => runs().filter((run) => run.includes(`edition ${edition} `));
  for (let edition = 0; edition <= SAVES; edition++) {
    if (edition > 0) save(edition);
    await expect.poll(() => visitor.visit(url), PATIENCE).toBe(`Edition ${edition}`);
    // Keep sending requests, because the development server reloads an edited module only when a request needs it.
    const hasRun = async () => (await visitor.visit(url)) && runsOf(edition).length > 0;
    await expect.poll(hasRun, PATIENCE).toBe(true);
  }
  const before = runs().length;
  await expect.poll(() => runs().length, PATIENCE).toBeGreaterThanOrEqual(before + 3);
  const latest = runs().slice(before);
  expect(latest).toEqual([...new Set(runsOf(SAVES))].slice(-latest.length));
  expect(await (await fetch(`${url}/members`)).text()).toBe("1");
  expect(server.stderr).not.toMatch(/Gossip|MaxListeners/);
  return { server, url };
}

function editionOf(source: string, edition: number): string {
  const job = `({ date }) => console.log("job of edition ${edition} at " + date.getTime())`;
  return source
    .replace("Hello", `Edition ${edition}`)
    .replace('"0 * * * *"', '"* * * * * *"')
    .replace('() => console.log("report")', job);
}

/**
 * Starts two replicas and sends SIGTERM to replica 0. Asserts that replica 0 finishes its running request, and that its
 * sessions and rate limit counters survive at replica 1. Returns the replicas, with replica 1 still running.
 */
export async function checkShutdown(folder: string, ...argv: string[]): Promise<Replicas> {
  const replicas = await Replicas.of(folder, ...argv);
  const visitors = Array.from({ length: 10 }, () => new Visitor());
  const visitAll = async (index: number): Promise<void> => {
    for (const visitor of visitors) expect(await visitor.visit(replicas.urls[index])).toBe("Hello");
  };
  await replicas.start(0);
  await visitAll(0);
  await replicas.start(1);
  expect(await (await replicas.fetch(0, "/slow")).text()).toBe("finished");
  expect(await replicas.children[0].ended).toMatchObject({
    signal: "SIGTERM",
    stderr: expect.not.stringContaining("Gossip"),
  });
  await visitAll(1);
  return replicas;
}
