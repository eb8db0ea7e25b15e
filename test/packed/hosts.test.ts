// Runs the adapters' tests against the lowest and the newest supported version of grpc-js, socket.io-adapter and
// undici.

import { globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { minVersion } from "semver";
import { expect, test } from "vitest";
import { GOSSIP, ROOT } from "../files/packages.js";
import { node, npmInstall, PINNED } from "./projects.js";

const HOSTS = ["@grpc/grpc-js", "socket.io-adapter", "undici"];
const TESTS = globSync("test/sockets/adapters/{grpc,socket.io,undici}*.test.ts", { cwd: ROOT });
const LOWEST = HOSTS.map((name) => `${name}@${minVersion(GOSSIP.peerDependencies[name])}`);
const NEWEST = HOSTS.map((name) => `${name}@${GOSSIP.peerDependencies[name]}`);

test.concurrent.for([
  ["lowest", ["socket.io@4.7.5", ...LOWEST]],
  ["newest", ["socket.io@4", ...NEWEST]],
])(
  "the adapters work with the %s hosts (supported versions of grpc-js, socket.io and undici)",
  { tags: "release" },
  async ([, specs], { onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), "gossip-hosts-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, "package.json"), "{}");
    await npmInstall(folder, "--ignore-scripts", PINNED, ...specs);
    const { resolve } = createRequire(join(folder, "package.json"));
    const config = join(folder, "vitest.config.mjs");
    const paths = Object.fromEntries([...HOSTS, "socket.io"].map((name) => [name, resolve(name)]));
    writeFileSync(
      config,
      `import baseOf from ${JSON.stringify(`${ROOT}vitest.config.ts`)};
    const base = await baseOf({ mode: "test" });
    const hosts = Object.entries(${JSON.stringify(paths)}).map(([name, replacement]) => ({ find: new RegExp("^" + name + "$"), replacement }));
    export default {
      resolve: { alias: [...base.resolve.alias, ...hosts] },
      test: { env: { UNDICI_PATH: ${JSON.stringify(paths["undici"])} }, include: ${JSON.stringify(TESTS)}, tags: base.test.tags, isolate: false, maxWorkers: 1, testTimeout: 60_000 },
    };`,
    );
    const output = await node(
      ROOT,
      "node_modules/vitest/vitest.mjs",
      "run",
      "--root",
      ROOT,
      "--config",
      config,
    );
    expect(output).toMatch(new RegExp(`Test Files.*${TESTS.length} passed`));
  },
);
