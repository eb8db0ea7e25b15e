// Checks that the packed packages work with an application's tools: Node, TypeScript, bundlers and test runners.

import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ENTRIES, GOSSIP, ROOT } from "../files/packages.js";
import { start } from "../support/child.js";
import { DOCUMENTS, linksOf } from "../support/markdown.js";
import { makeProjects, newProject, node, npmInstall, run } from "./projects.js";

const FOLDER = mkdtempSync(join(tmpdir(), "gossip-packed-"));
const BARE = join(FOLDER, "bare");
const FULL = join(FOLDER, "full");
const VERSION = GOSSIP.version;
/** The commit that the git URL tests install. These tests do not see uncommitted changes. */
const COMMIT = (await run("git", ROOT, "rev-parse", "HEAD")).trim();
const GIT_URL = `git+${pathToFileURL(ROOT.slice(0, -1))}#${COMMIT}`;

let tarball = "";
beforeAll(async () => {
  tarball = await makeProjects(FOLDER);
});
afterAll(() => rmSync(FOLDER, { recursive: true }));

async function pnpmAdd(cwd: string, ...specs: readonly string[]): Promise<void> {
  // pnpm builds a package from git only if the project allows it.
  writeFileSync(join(cwd, "pnpm-workspace.yaml"), `allowBuilds: { "gossip@${GIT_URL}": true }`);
  const pnpm = join(FULL, "node_modules/pnpm/bin/pnpm.mjs");
  const ended = await start(process.execPath, [pnpm, "add", ...specs], { cwd }).ended;
  expect(ended.code, ended.stdout + ended.stderr).toBe(0);
}

const INSTALLS = [
  {
    manager: "npm",
    source: "the tarball",
    add: npmInstall,
    specs: () => [tarball],
    tags: [],
  },
  {
    manager: "pnpm",
    source: "the tarball",
    add: pnpmAdd,
    specs: () => [tarball],
    tags: ["release"],
  },
  {
    manager: "npm",
    source: "a git URL",
    add: npmInstall,
    specs: () => [GIT_URL],
    tags: ["release"],
  },
  { manager: "pnpm", source: "a git URL", add: pnpmAdd, specs: () => [GIT_URL], tags: ["release"] },
];

for (const { manager, source, add, specs, tags } of INSTALLS) {
  test.concurrent(`${manager} installs ${source}: a cluster forms, and the demo runs, in a new project that uses the installed gossip package`, {
    tags,
  }, async () => {
    const project = newProject(mkdtempSync(join(FOLDER, "project-")));
    await add(project, ...specs());
    expect(await node(project, "main.js")).toContain(`"${VERSION}"`);
    const demo = await run(
      "npx",
      project,
      "--offline",
      "--no",
      "gossip",
      "demo",
      "--once",
      "--json",
    );
    expect(demo).toContain('"leave"');
  });
}

describe.concurrent("the installed packages", () => {
  const filesIn = (folder: string) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
      statSync(join(folder, path)).isFile(),
    );
  const shipped = (...folders: string[]) =>
    folders.flatMap((name) => filesIn(ROOT + name).map((path) => join(name, path)));

  test("installing gossip adds at most 8 packages and less than 14.5 MB to node_modules", () => {
    const { packages } = JSON.parse(readFileSync(join(BARE, "package-lock.json"), "utf8"));
    expect(Object.keys(packages).length - 1).toBeLessThanOrEqual(8);
    const modules = join(BARE, "node_modules");
    const sizes = filesIn(modules).map((path) => statSync(join(modules, path)).size);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(14.5e6);
  });

  test("the installed gossip package contains the proto files, schemas and licence texts, and no source map or test", () => {
    const files = filesIn(join(BARE, "node_modules/gossip"));
    const wanted = ["LICENSE", "dist/THIRD-PARTY-LICENSES.txt", ...shipped("proto", "schemas")];
    expect(files).toEqual(expect.arrayContaining(wanted));
    expect(files.filter((path) => /\.map$|\.test\./.test(path))).toEqual([]);
  });

  test("the installed gossip package contains the manual, and every file that the manual links to", () => {
    const wanted = [...DOCUMENTS, ...DOCUMENTS.flatMap(linksOf).map(({ file }) => file)];
    const installed = join(BARE, "node_modules/gossip");
    expect(wanted.filter((path) => !existsSync(join(installed, path)))).toEqual([]);
  });

  test("`gossip certs init`, whose code loads lazily, runs from the installed package", async () => {
    expect(await node(BARE, "node_modules/.bin/gossip", "certs", "init")).toContain("ca.pem");
  });
});

test.concurrent("Node requires all entry points successfully, and runs an application and a peer whose failure detection runs in a worker thread", async () => {
  const script = `${JSON.stringify(ENTRIES)}.forEach((entry) => require(entry));
    require("gossip").Peer.start({ address: "127.0.0.1:0", detector: "worker" })
      .then((peer) => peer.leave()).then(() => console.log("left"))`;
  expect(await node(FULL, "--input-type=commonjs", "--eval", script)).toBe("left\n");
  expect(await node(BARE, "main.js")).toContain(`"${VERSION}"`);
});

test.concurrent.each([
  ["Bun", "@oven", "bin/bun", ["pair.js"]],
  ["Deno", "@deno", "deno", ["run", "-A", "pair.js"]],
])(
  "%s runs a cluster of two peers, and reports that it lacks the TLS pre-shared keys that the `keys` option needs",
  async (name, scope, file, argv) => {
    const builds = join(FULL, "node_modules", scope);
    const program = join(builds, readdirSync(builds)[0], file);
    expect(await run(program, BARE, ...argv)).toBe("joined\n");
    const key = Buffer.alloc(32).toString("base64");
    expect(await run(program, BARE, ...argv, key)).toContain(`${name} has no TLS pre-shared keys`);
  },
);

describe.concurrent.each(["oldest", "newest"])("the %s TypeScript", (age) => {
  const withNodeTypes = age === "oldest" ? join(FOLDER, "oldest") : FULL;

  function check(project: string, file: string, resolution: string, globals: readonly string[]) {
    const compilerOptions = {
      strict: true,
      esModuleInterop: true,
      noEmit: true,
      skipLibCheck: false,
      skipDefaultLibCheck: true,
      target: "es2022",
      module: { bundler: "esnext", node10: "commonjs" }[resolution] ?? resolution,
      moduleResolution: resolution,
      lib: globals.includes("dom") ? ["es2022", "dom"] : ["es2022"],
      types: globals.includes("node") ? ["node"] : [],
    };
    const config = [age, file, resolution, ...globals, "json"].join(".");
    writeFileSync(join(project, config), JSON.stringify({ compilerOptions, files: [file] }));
    return node(project, join(FULL, `node_modules/typescript-${age}/bin/tsc`), "-p", config);
  }

  test.each([
    ["node16", ["node", "dom"]],
    ["nodenext", []],
    ["bundler", ["dom"]],
  ])(
    "TypeScript finds no type error in an application that uses the installed package, with %s resolution and the globals of %j",
    async (resolution, globals) => {
      const project = globals.includes("node") ? withNodeTypes : BARE;
      expect(await check(project, "typed.ts", resolution, globals)).toBe("");
    },
  );

  // Test the `node10` module resolution only with the oldest TypeScript, because TypeScript 7 has dropped it.
  test.each(age === "oldest" ? ["nodenext", "node10"] : ["nodenext"])(
    "TypeScript finds no type error in any entry point of the installed packages, with %s resolution",
    async (resolution) => {
      const file = `entries-${age}-${resolution}.ts`;
      const lines = ENTRIES.map((entry, index) => `export * as entry${index} from "${entry}";`);
      writeFileSync(join(withNodeTypes, file), lines.join("\n"));
      expect(await check(withNodeTypes, file, resolution, ["node"])).toBe("");
    },
  );
});

describe.concurrent("a bundle of the library and the admin service", () => {
  test.each([
    ["esbuild", "esm"],
    ["esbuild", "cjs"],
    ["rollup", "esm"],
    ["webpack", "cjs"],
    ["ncc", "esm"],
  ])(
    "an application that uses the library and the admin service runs without node_modules when %s bundles it as %s",
    async (bundler, format) => {
      const bundle = join(FOLDER, bundler, format === "esm" ? "main.mjs" : "main.cjs");
      await node(FULL, "bundle.js", bundler, format, bundle);
      const dashboard = join(BARE, "node_modules/gossip/dist/dashboard");
      expect(await node(FOLDER, bundle, dashboard)).toContain(`"${VERSION}"`);
    },
  );
});

describe.concurrent("an application's test", () => {
  const vitest = ["node_modules/vitest/vitest.mjs", "run", "--globals", "--reporter=json"];

  test.each([
    [
      "Jest",
      ["--experimental-vm-modules", "node_modules/jest/bin/jest.js", "--transform={}", "--json"],
    ],
    ["Vitest's child processes", [...vitest, "--pool=forks"]],
    ["Vitest's node:vm contexts", [...vitest, "--pool=vmThreads"]],
  ])(
    "an application's test that starts peers from the installed package passes in %s",
    async (_, argv) => {
      const report = join(mkdtempSync(join(FOLDER, "report-")), "report.json");
      await node(FULL, ...argv, `--outputFile=${report}`, "application.spec");
      expect(JSON.parse(readFileSync(report, "utf8"))).toMatchObject({ numPassedTests: 1 });
    },
  );

  test("an application's CommonJS tests that use the installed package pass in unconfigured Jest, and leave no open handle", async () => {
    const jest = [
      "node_modules/jest/bin/jest.js",
      "commonjs.spec",
      "--json",
      "--detectOpenHandles",
    ];
    expect(JSON.parse(await node(FULL, ...jest))).toMatchObject({
      numPassedTests: 8,
      openHandles: [],
    });
  });
});
