// Runs a release's own tests with `gossip` resolved to another build.

import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { type BuiltRevision, ROOT } from "../../scripts/revision.js";
import { startNode } from "../support/child.js";

/**
 * The paths that are copied from the release, because the release's tests read them. `src` is included only for helpers
 * that the tests import, such as generated clients.
 */
const COPIED = ["test", "examples", "bench", "proto", "src", "docs", "packages/agent/package.json"];

/** The Vitest options that select a release's tests. */
interface Selection {
  readonly include: readonly string[];
  readonly maxWorkers: number;
}

/** The simulated tests are excluded, because they open their stores through an internal API. */
export const STORE_AND_ADAPTER_TESTS: Selection = {
  include: [
    "test/sockets/adapters/!(lease-records).test.ts",
    "test/{sockets,processes}/store/*.test.ts",
  ],
  maxWorkers: 3,
};

/**
 * Returns the release's application tests that `npm run test:long` does not already cover. If the release's
 * test/applications differs from the checkout's, returns all its tests. If only the examples differ, returns the tests
 * that use an example. Otherwise returns none.
 */
export function applicationTestsOf({ source }: BuiltRevision): string[] {
  const folder = "test/applications";
  if (!existsSync(join(source, folder))) return [];
  const files = readdirSync(join(source, folder)).map((name) => join(folder, name));
  const textOf = (root: string, file: string): string =>
    existsSync(join(root, file)) ? readFileSync(join(root, file), "utf8") : "";
  const isChanged = (file: string): boolean => textOf(source, file) !== textOf(ROOT, file);
  const hasChanged = files.some(isChanged);
  const examples = readdirSync(join(source, "examples"), { recursive: true, encoding: "utf8" })
    .filter((name) => /\.m?[jt]s$/.test(name))
    .map((name) => join("examples", name));
  if (!hasChanged && !examples.some(isChanged)) return [];
  return files
    .filter((file) => file.endsWith(".test.ts"))
    .filter((file) => hasChanged || textOf(source, file).includes("examples/"));
}

export async function runOwnTests(
  release: BuiltRevision,
  build: BuiltRevision,
  selection: Selection,
): Promise<void> {
  const cwd = join(build.source, `tests-${release.name}`);
  for (const path of COPIED.filter((each) => existsSync(join(release.source, each)))) {
    cpSync(join(release.source, path), join(cwd, path), { recursive: true });
  }
  symlinkSync(join(build.source, "node_modules/gossip/dist"), join(cwd, "dist"), "junction");
  const manifest = JSON.parse(readFileSync(join(release.source, "package.json"), "utf8"));
  const test = {
    ...selection,
    strictTags: false,
    testTimeout: 120_000,
    expect: { poll: { timeout: 20_000 } },
  };
  // Write new config files, because the release's own package.json and tsconfig would resolve `gossip` to the release
  // instead of the build under test.
  const files = {
    "package.json": JSON.stringify({ ...manifest, name: "tests" }),
    "tsconfig.base.json": '{"compilerOptions":{"target":"es2022"}}',
    "tsconfig.json": '{"extends":"./tsconfig.base.json"}',
    "vitest.config.js": `export default ${JSON.stringify({ test })}`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
  const { code, stdout, stderr } = await startNode([vitest, "run"], { cwd }).ended;
  rmSync(cwd, { recursive: true });
  if (code !== 0) throw new Error(stdout + stderr);
}
