// What `npm pack` puts into the packages: all that their users need, and nothing else.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { npm } from "../../scripts/npm.js";
import { PACKAGES } from "./packages.js";

const BOUND_MS = 120_000;

interface Packed {
  readonly files: readonly { readonly path: string }[];
}

/** Older and newer versions of npm wrap what they packed differently. */
function filesOf(json: string): string[] {
  // What it tells of its own doings may come first.
  const answer = JSON.parse(json.slice(json.search(/^[[{]/m))) as
    | readonly Packed[]
    | Readonly<Record<string, Packed>>
    | Packed;
  const [first] = "files" in answer ? [answer as Packed] : Object.values(answer);
  return (first as Packed | undefined)?.files.map(({ path }) => path) ?? [];
}

function filesIn(root: string, folder: string): string[] {
  const entries = readdirSync(join(root, folder), { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(root.length));
}

describe.each(PACKAGES)("$folder, packed,", ({ path: root, manifest }) => {
  let packed: readonly string[] = [];
  beforeAll(async () => {
    const { status, stdout, stderr } = await npm(["pack", "--dry-run", "--json"], { cwd: root });
    expect(status, stderr).toBe(0);
    packed = filesOf(stdout);
  }, BOUND_MS);

  /** The modules that have types of their own. */
  const modules = filesIn(root, "src")
    .filter((path) => path.endsWith(".ts") && !path.startsWith("src/agent/dashboard/"))
    .filter((path) => !path.endsWith(".test.ts"))
    .map((path) => path.replace(/^src/, "dist").replace(/\.ts$/, ""));

  test("has the types of each module, and a source map of all code", () => {
    const wanted = [
      ...modules.map((path) => `${path}.d.ts`),
      ...packed
        .filter((path) => /^dist\/(?!dashboard).*\.c?js$/.test(path))
        .map((path) => `${path}.map`),
    ];
    expect(wanted.length).toBeGreaterThan(100);
    const held = new Set(packed);
    expect(wanted.filter((path) => !held.has(path))).toEqual([]);
  });

  test("has what its package.json leads to", () => {
    const targets = Object.values(manifest.exports).flatMap((target) => {
      return typeof target === "string" ? [target] : Object.values(target);
    });
    const wanted = [
      ...targets.filter((path) => !path.includes("*")).map((path) => path.replace("./", "")),
      ...Object.values(manifest.bin ?? {}),
    ];
    expect(wanted.filter((path) => !packed.includes(path))).toEqual([]);
  });

  test("has the contracts, the documents and the license", () => {
    const wanted = [
      "dist/dashboard/index.html",
      ...filesIn(root, "proto"),
      ...["README.md", "LICENSE", "CHANGELOG.md", "package.json"],
    ];
    expect(wanted.filter((path) => !packed.includes(path))).toEqual([]);
  });

  test("has nothing else; where it does, `npm run clean` may be all that is missing", () => {
    const compiled = new Set(
      modules.flatMap((path) => [".js", ".js.map", ".d.ts"].map((ending) => `${path}${ending}`)),
    );
    const isMeant = (path: string): boolean =>
      compiled.has(path) ||
      /^dist\/peer\/worker\/worker-main\.cjs(\.map)?$/.test(path) ||
      /^dist\/(chunks|dashboard|admin|cli)\//.test(path) ||
      /^docs\/[\w-]+\.md$/.test(path) ||
      // What the documents lead to.
      /^(deploy|examples|examples\/routing)\/[\w.-]+$/.test(path) ||
      /^proto\/[\w/]+\.proto$/.test(path) ||
      /^schemas\/[\w-]+\.schema\.json$/.test(path) ||
      ["README.md", "LICENSE", "CHANGELOG.md", "package.json"].includes(path);
    expect(packed.filter((path) => !isMeant(path))).toEqual([]);
  });

  test("has no test, and nothing of this machine", () => {
    const isStray = (path: string): boolean =>
      path.includes(".test.") || path.endsWith(".tsbuildinfo") || /(^|\/)\./.test(path);
    expect(packed.filter(isStray)).toEqual([]);
  });
});
