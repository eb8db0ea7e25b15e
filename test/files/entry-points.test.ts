// Checks that the built entry points load, and that importing the library loads no unnecessary code.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { testEach } from "../support/test-sets.js";
import { ENTRIES, GOSSIP, ROOT } from "./packages.js";

testEach({ quick: ["require"], slow: ["await import"] })(
  "every entry point of the package can be loaded with `%s`",
  (load) => {
    const program = `for (const name of ${JSON.stringify(ENTRIES)}) if (Object.keys(${load}(name)).length > 0) console.log(name)`;
    const argv = [`--input-type=${load === "require" ? "commonjs" : "module"}`, "--eval", program];
    const printed = execFileSync(process.execPath, argv, { cwd: ROOT, encoding: "utf8" });
    expect(printed.trim().split("\n")).toEqual(ENTRIES);
  },
);

test('`require("gossip")` and `import("gossip")` return the same Peer class', () => {
  const program =
    'import("gossip").then(({ Peer }) => console.log(Peer === require("gossip").Peer))';
  const argv = ["--input-type=commonjs", "--eval", program];
  expect(execFileSync(process.execPath, argv, { cwd: ROOT, encoding: "utf8" })).toContain("true");
});

test("a bundler finds every file that `require` loads from the package, even if the bundler ignores the module-sync export condition", {
  tags: "slow",
}, async () => {
  const trace = async (conditions: string[]) => {
    const { metafile } = await build({
      stdin: { contents: ENTRIES.map((name) => `require("${name}");`).join(""), resolveDir: ROOT },
      external: Object.keys({ ...GOSSIP.dependencies, ...GOSSIP.peerDependencies }),
      conditions,
      // Ignore the `paths` in tsconfig, which would resolve the imports to src/ instead of dist/.
      tsconfigRaw: {},
      platform: "node",
      format: "esm",
      bundle: true,
      write: false,
      metafile: true,
    });
    return Object.keys(metafile.inputs);
  };
  const [traced, loaded] = await Promise.all([trace([]), trace(["module-sync"])]);
  expect(loaded).toContain("dist/index.js");
  expect(loaded.filter((file) => !traced.includes(file))).toEqual([]);
});

test("importing gossip loads no third-party package, and no code of the agent, the simulator or the Redis server", () => {
  const files = new Set([join(ROOT, "dist/index.js")]);
  const sources: string[] = [];
  for (const file of files) {
    sources.push(...JSON.parse(readFileSync(`${file}.map`, "utf8")).sources);
    for (const [, name] of readFileSync(file, "utf8").matchAll(/^(?:import|.*\bfrom) "(.+)";$/gm)) {
      expect(name).toMatch(/^(node:|\.)/);
      if (name.startsWith(".")) files.add(join(dirname(file), name));
    }
  }
  expect(sources).toContain("../../src/peer/peer.ts");
  expect(sources.filter((path) => /src\/(agent|simulator|metrics|redis)\//.test(path))).toEqual([]);
});
