// docs/DEPENDENCIES.md gives a reason for each package that the published ones name.

import { minVersion, satisfies } from "semver";
import { describe, expect, test } from "vitest";
import { tableRows } from "../support/markdown.js";
import { PACKAGES } from "./packages.js";
import { readText, runtimeTree } from "./runtime-tree.js";

const markdown = readText("docs/DEPENDENCIES.md");

describe.each(PACKAGES)("$folder", ({ folder, manifest }) => {
  const tree = runtimeTree(folder);
  const rows = tableRows(markdown, `${manifest.name} needs`);

  test("has each of its dependencies in docs/DEPENDENCIES.md, with a reason", () => {
    expect(rows.map(([name]) => name)).toEqual(Object.keys(manifest.dependencies).sort());
    for (const cells of rows) expect(cells.at(-1)?.length, cells[0]).toBeGreaterThan(10);
  });

  test("brings nothing that has a script to run when it is installed, and has none itself", () => {
    expect(tree.filter(({ hasInstallScript }) => hasInstallScript)).toEqual([]);
    expect(
      Object.keys(manifest.scripts ?? {}).filter((name) => /^(pre|post)?install$/.test(name)),
    ).toEqual([]);
  });

  test("lets every dependency be patched where it is used; the library is that of the same version", () => {
    for (const [name, range] of Object.entries(manifest.dependencies)) {
      expect(range, name).toMatch(name === "gossip" ? /^\d+\.\d+\.\d+$/ : /^\^\d+\.\d+\.\d+$/);
    }
  });

  test("runs on no Node that a dependency does not run on", () => {
    const lowest = manifest.engines.node.split("||").map((range) => String(minVersion(range)));
    const claims = tree.flatMap(({ name, engines }) => engines.map((range) => ({ name, range })));
    for (const version of lowest) {
      expect(claims.filter(({ range }) => !satisfies(version, range))).toEqual([]);
    }
  });
});
