// The packed packages work in an application's tools: Node, TypeScript, bundlers and test runners.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findRelease, install } from "../../scripts/other-node.js";
import { PACKAGES } from "../package/packages.js";
import { makeProjects, node, run } from "./projects.js";

const FOLDER = mkdtempSync(join(tmpdir(), "gossip-packed-"));
const BARE = join(FOLDER, "bare");
const FULL = join(FOLDER, "full");
const VERSION = PACKAGES.find(({ manifest }) => manifest.name === "gossip-agent")?.manifest.version;
const ENTRIES = PACKAGES.flatMap(({ manifest: { name, exports } }) =>
  Object.keys(exports)
    .filter((path) => !/\*|\.json$/.test(path))
    .map((path) => path.replace(".", name)),
);

beforeAll(() => makeProjects(FOLDER));
afterAll(() => rmSync(FOLDER, { recursive: true }));

describe.concurrent("Node", () => {
  test("runs an application that installed nothing else", async () => {
    expect(await node(BARE, "main.js")).toContain(`"${VERSION}"`);
  });

  test("runs the command", async () => {
    expect(await node(BARE, "node_modules/.bin/gossip", "--version")).toBe(`${VERSION}\n`);
  });

  test.each(ENTRIES)("requires %s", async (entry) => {
    const program = `Object.keys(require("${entry}")).length`;
    expect(Number(await node(FULL, "--input-type=commonjs", "--print", program))).toBeGreaterThan(
      0,
    );
  });
});

test.concurrent.each(["20.19", "22", "24", "newest"])(
  "Node %s requires all, and runs an application and a worker",
  async (version) => {
    const program = await install(await findRelease(version));
    const script = `${JSON.stringify(ENTRIES)}.forEach((entry) => require(entry));
    require("gossip").Peer.start({ address: "127.0.0.1:0", detector: "worker" })
      .then((peer) => peer.leave()).then(() => console.log("left"))`;
    expect(await run(program, FULL, "--input-type=commonjs", "--eval", script)).toBe("left\n");
    expect(await run(program, BARE, "main.js")).toContain(`"${VERSION}"`);
  },
);

describe.concurrent.each(["oldest", "newest"])("the %s TypeScript", (age) => {
  function check(project: string, file: string, resolution: string, globals: readonly string[]) {
    const compilerOptions = {
      strict: true,
      noEmit: true,
      skipLibCheck: false,
      skipDefaultLibCheck: true,
      target: "es2022",
      module: resolution === "bundler" ? "esnext" : resolution,
      moduleResolution: resolution,
      lib: globals.includes("dom") ? ["es2022", "dom"] : ["es2022"],
      types: globals.includes("node") ? ["node"] : [],
    };
    const config = [age, file, resolution, ...globals, "json"].join(".");
    writeFileSync(join(project, config), JSON.stringify({ compilerOptions, files: [file] }));
    return node(project, join(FULL, `node_modules/typescript-${age}/bin/tsc`), "-p", config);
  }

  describe.each(["node16", "nodenext", "bundler"])("in %s resolution", (resolution) => {
    test.each([[["node", "dom"]], [["node"]], [["dom"]], [[]]])(
      "checks an application with the globals of %j",
      async (globals: string[]) => {
        const project = globals.includes("node") ? FULL : BARE;
        expect(await check(project, "typed.ts", resolution, globals)).toBe("");
      },
    );
  });

  test("checks every entry point", async () => {
    const file = `entries-${age}.ts`;
    const lines = ENTRIES.map((entry, index) => `export * as entry${index} from "${entry}";`);
    writeFileSync(join(FULL, file), lines.join("\n"));
    expect(await check(FULL, file, "nodenext", ["node"])).toBe("");
  });
});

describe.concurrent("a bundle of both packages", () => {
  test.each([
    ["esbuild", "esm"],
    ["esbuild", "cjs"],
    ["rollup", "esm"],
    ["webpack", "cjs"],
    ["ncc", "esm"],
  ])("by %s as %s runs without node_modules", async (bundler, format) => {
    const bundle = join(FOLDER, bundler, format === "esm" ? "main.mjs" : "main.cjs");
    await node(FULL, "bundle.js", bundler, format, bundle);
    const dashboard = join(BARE, "node_modules/gossip-agent/dist/dashboard");
    expect(await node(FOLDER, bundle, dashboard)).toContain(`"${VERSION}"`);
  });
});

describe.concurrent("an application's test", () => {
  const vitest = ["node_modules/vitest/vitest.mjs", "run", "--globals", "--reporter=json"];

  test.each([
    [
      "Jest",
      ["--experimental-vm-modules", "node_modules/jest/bin/jest.js", "--transform={}", "--json"],
    ],
    ["vitest's processes", [...vitest, "--pool=forks"]],
    ["vitest's contexts of node:vm", [...vitest, "--pool=vmThreads"]],
  ])("passes in %s", async (_, argv) => {
    expect(JSON.parse(await node(FULL, ...argv))).toMatchObject({ numPassedTests: 1 });
  });
});
