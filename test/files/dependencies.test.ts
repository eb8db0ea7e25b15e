// Checks the dependencies that are installed with the package or bundled into it.

import { minVersion, satisfies } from "semver";
import { expect, test } from "vitest";
import { bundledPackages } from "../../scripts/build/licenses.js";
import { makeSbom } from "../../scripts/sbom.js";
import { GOSSIP, readJson } from "./packages.js";

const locked = Object.entries(readJson("package-lock.json").packages).map(([path, entry]) => {
  const name = entry.name ?? path.replace(/^.*node_modules\//, "");
  return { ...entry, name, reference: `${name}@${entry.version}` };
});
const { components } = await makeSbom();
const references = components.map((component) => component["bom-ref"]);
const shipped = locked.filter(({ reference }) => references.includes(reference));

test("the SBOM lists the bundled packages and runtime dependencies with their hashes, and omits development tools such as vitest", () => {
  expect(references).toEqual(expect.arrayContaining(bundledPackages()));
  const names = components.map(({ name }) => name);
  expect(names).toEqual(
    expect.arrayContaining(["@prometheus-io/client", "bintrees", "pino", "preact"]),
  );
  expect(names.filter((name) => ["vitest", "undici", "echarts"].includes(name))).toEqual([]);
  expect(components.filter(({ hashes = [] }) => hashes.length === 0)).toEqual([]);
});

test("no dependency that ships to users has an install script, and the install scripts of development tools are all disabled", () => {
  expect(shipped.filter(({ hasInstallScript }) => hasInstallScript)).toEqual([]);
  const scripted = locked.filter(({ hasInstallScript }) => hasInstallScript);
  expect(scripted.filter(({ name }) => GOSSIP.allowScripts[name] !== false)).toEqual([]);
});

test("every shipped dependency supports the lowest Node version that the package allows", () => {
  const lowest = minVersion(GOSSIP.engines.node);
  expect(shipped.filter(({ engines }) => !satisfies(lowest, engines?.node ?? "*"))).toEqual([]);
});

test("every runtime dependency in package.json has a caret range, so that an application can install patched versions", () => {
  for (const range of Object.values(GOSSIP.dependencies)) expect(range).toMatch(/^\^/);
});
