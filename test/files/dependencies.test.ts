// What is installed with the package, and what is bundled into it.

import { minVersion, satisfies } from "semver";
import { expect, test } from "vitest";
import { bundledPackages } from "../../scripts/build/licenses.js";
import { makeSbom } from "../../scripts/sbom.js";
import { AGENT, GOSSIP, readJson } from "./packages.js";

const locked = Object.entries(readJson("package-lock.json").packages).map(([path, entry]) => {
  const name = entry.name ?? path.replace(/^.*node_modules\//, "");
  return { ...entry, name, reference: `${name}@${entry.version}` };
});
const { components } = await makeSbom();
const references = components.map((component) => component["bom-ref"]);
const shipped = locked.filter(({ reference }) => references.includes(reference));

test("the SBOM has every installed and every bundled package with its hash, and no tool", () => {
  expect(references).toEqual(expect.arrayContaining(bundledPackages()));
  const names = components.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["prom-client", "bintrees", "pino", "preact"]));
  expect(names.filter((name) => ["vitest", "undici", "echarts"].includes(name))).toEqual([]);
  expect(components.filter(({ hashes = [] }) => hashes.length === 0)).toEqual([]);
});

test("only tools have install scripts, and each of those is denied", () => {
  expect(shipped.filter(({ hasInstallScript }) => hasInstallScript)).toEqual([]);
  const scripted = locked.filter(({ hasInstallScript }) => hasInstallScript);
  expect(scripted.filter(({ name }) => GOSSIP.allowScripts[name] !== false)).toEqual([]);
});

test("all that ships runs on the lowest versions of Node that the package allows", () => {
  for (const range of GOSSIP.engines.node.split("||")) {
    const lowest = minVersion(range);
    expect(shipped.filter(({ engines }) => !satisfies(lowest, engines?.node ?? "*"))).toEqual([]);
  }
});

test("an application can patch each dependency", () => {
  for (const range of Object.values(GOSSIP.dependencies)) expect(range).toMatch(/^\^/);
});

test("gossip-agent asks for gossip of its own version", () => {
  expect(AGENT).toMatchObject({ version: GOSSIP.version, engines: GOSSIP.engines });
  expect(AGENT.peerDependencies).toEqual({ gossip: GOSSIP.version });
});
