// Helpers for using a build of the package as a user would. A build is either a release or the packed tarball of this
// checkout.

import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";
import { packBuilt } from "../../scripts/npm.js";
import { type BuiltRevision, ROOT } from "../../scripts/revision.js";
import { type Child, startNode } from "../support/child.js";

const PATIENCE_MS = 60_000;

interface Package {
  readonly name: string;
  readonly folder: string;
  readonly bin: { readonly gossip: string };
  readonly exports: Record<string, string | Record<string, string>>;
}

/**
 * Packs this checkout's current build, and unpacks it into a project under .cache. Its dependencies resolve to the
 * checkout's node_modules.
 */
export async function packCheckout(): Promise<BuiltRevision> {
  const source = join(ROOT, ".cache/released");
  rmSync(source, { recursive: true, force: true });
  mkdirSync(source, { recursive: true });
  writeFileSync(join(source, "package.json"), '{"private":true,"type":"module"}');
  const target = join(source, "node_modules/gossip");
  mkdirSync(target, { recursive: true });
  const tarball = await packBuilt(ROOT, target);
  execFileSync("tar", ["-xzf", tarball, "--strip-components=1"], { cwd: target });
  return { name: "checkout", source };
}

function packageOf({ source }: BuiltRevision): Package {
  const path = createRequire(join(source, "package.json")).resolve("gossip/package.json");
  return { ...JSON.parse(readFileSync(path, "utf8")), folder: dirname(path) };
}

/**
 * Returns the build's public entry points by import specifier, each with the path of its declarations and the URL of
 * its code.
 */
export function entriesOf(build: BuiltRevision): Map<string, { types: string; url: string }> {
  const entries = new Map<string, { types: string; url: string }>();
  const { name, folder, exports } = packageOf(build);
  for (const [key, target] of Object.entries(exports)) {
    if (typeof target === "string" || key.startsWith("./internal/")) continue;
    const { types = "", import: code = target["default"] ?? "" } = target;
    const url = pathToFileURL(join(folder, code)).href;
    entries.set(name + key.slice(1), { types: join(folder, types), url });
  }
  return entries;
}

/** Imports an entry point of a build. */
export function load(build: BuiltRevision, specifier: string) {
  return import(entriesOf(build).get(specifier)?.url ?? "");
}

/** Returns the `Simulator` class of a build. */
export async function simulatorOf(build: BuiltRevision) {
  return (await load(build, "gossip/simulator")).Simulator;
}

/**
 * Bundles the program that a test's member processes run, because stripping types in each process would cost more than
 * running the peer. Returns the bundle's path.
 */
export function bundled(file: string, folder: string): string {
  const outfile = join(folder, "member.mjs");
  const entryPoints = [fileURLToPath(new URL(file, import.meta.url))];
  buildSync({ entryPoints, outfile, bundle: true, platform: "node", format: "esm" });
  return outfile;
}

/** Returns the default value of each agent setting, as `gossip agent --check` reports it. */
export async function checkedSettings(build: BuiltRevision): Promise<Record<string, unknown>> {
  const checked: Record<string, { value: unknown }> = JSON.parse(
    await outputOf(gossip(build, ["agent", "--check", "--json"])),
  );
  return Object.fromEntries(Object.entries(checked).map(([key, { value }]) => [key, value]));
}

/** Starts the build's `gossip` command, without inheriting this process's GOSSIP_ variables. */
export function gossip(build: BuiltRevision, argv: readonly string[], env = {}): Child {
  const { folder, bin } = packageOf(build);
  const inherited = Object.keys(process.env).filter((name) => name.startsWith("GOSSIP_"));
  return startNode([join(folder, bin.gossip), ...argv], {
    env: { ...Object.fromEntries(inherited.map((name) => [name, undefined])), ...env },
  });
}

/** Waits for a command and returns its standard output. Throws if it fails or takes too long. */
export async function outputOf(child: Child): Promise<string> {
  const timer = setTimeout(() => child.kill(), PATIENCE_MS);
  const { code, signal, stdout, stderr } = await child.ended;
  clearTimeout(timer);
  if (code === 0) return stdout;
  throw new Error(`${child.process.spawnargs.join(" ")} ended with ${signal ?? code}\n${stderr}`);
}

/** Starts an agent on free ports, and waits until its admin service listens. */
export async function startAgent(build: BuiltRevision, argv: readonly string[] = []) {
  const ports = ["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--log-format", "json"];
  const child = gossip(build, ["agent", ...ports, ...argv]);
  const line = await child.lines.next((text) => text.includes('"admin":'));
  const { address, admin }: { address: string; admin: string } = JSON.parse(line);
  return { child, address, admin, [Symbol.asyncDispose]: () => child.stop() };
}

/** Polls `faultsOf` until it returns no problems. On timeout, throws the problems that it returned last. */
export async function settle(faultsOf: () => string[] | Promise<string[]>): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  for (let faults = await faultsOf(); faults.length > 0; faults = await faultsOf()) {
    if (performance.now() > deadline) throw new Error(faults.join("\n"));
    await sleep(100);
  }
}
