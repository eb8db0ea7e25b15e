// Checks that the reference lists every public name and metric, and states the defaults that the code uses. These
// tests do not run TypeDoc; `npm run generate -- --check` does.

import { DEFAULT_ADMIN_LIMITS } from "gossip/admin";
import { peerMetrics } from "gossip/metrics";
import { describe, expect, test } from "vitest";
import { ENTRY_POINTS } from "../../../scripts/entry-points.js";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { resolveOptions } from "../../../src/peer/options/options.js";
import { API_PAGES, blocksOf, read, tableRows } from "../../support/markdown.js";
import { startPeer } from "../../support/peers.js";

const PAGES = API_PAGES.map(read);
const UNITS = { KiB: 2 ** 10, MiB: 2 ** 20 };

function exportsOf(source: string): string[] {
  const text = read(source);
  expect(text).not.toMatch(/^export (type )?\*/m);
  const declared = text.match(
    /(?<=^export (async function|function|class|interface|type|const) )\w+/gm,
  );
  const lists = text.match(/^export (type )?\{[^}]+\}/gm) ?? [];
  return [...(declared ?? []), ...lists.flatMap((list) => list.match(/\w+(?=,|\s*\})/g))];
}

/** The part of the reference that describes a class or an interface. */
function sectionOf(name: string, pages = PAGES): string | undefined {
  const heading = new RegExp(`^(class|interface) ${name}\n`);
  return pages.flatMap((page) => page.split("\n## ")).find((section) => heading.test(section));
}

describe.each(Object.entries(ENTRY_POINTS))("the reference of %s", (entryPoint, source) => {
  const pages = PAGES.filter((page) => page.includes(`Import from \`${entryPoint}\``));
  const text = pages.join("");

  test("has each export as a heading or a re-export", () => {
    const entries = text.match(/^## .+|^\*\*Also exported.+/gm);
    const listed = entries.join("\n").match(/\w+/g);
    expect(exportsOf(source)).not.toEqual([]);
    expect(exportsOf(source).filter((name) => !listed.includes(name))).toEqual([]);
  });
});

test("the table of metrics has exactly the metrics that a peer serves", async () => {
  const served = peerMetrics(await startPeer()).getMetricsAsArray();
  const rows = tableRows(read("docs/reference/metrics.md"), "metric");
  expect(rows.map(([name, type]) => `${name} ${type}`).sort()).toEqual(
    served.map(({ name, type }) => `${name} ${type}`).sort(),
  );
});

const { timing, probeTimeoutMs } = resolveOptions({ address: "127.0.0.1:0" });

test.each([
  ["PeerOptions", { ...timing, probeTimeoutMs }],
  ["Limits", DEFAULT_LIMITS],
  ["AdminLimits", DEFAULT_ADMIN_LIMITS],
])("the numeric defaults in the reference of %s are those of the code", (type, defaults) => {
  const rows = tableRows(sectionOf(type), "property")
    .map((cells) => [cells[0].replace("?", ""), cells.at(-1)])
    .filter(([name]) => name in defaults);
  expect(rows).not.toEqual([]);
  for (const [name, meaning] of rows) {
    const [, power, digits, unit] = /Default (2\^)?([\d,]+) ?([KM]iB)?/.exec(meaning) ?? [];
    const number = Number(digits?.replaceAll(",", ""));
    expect((power ? 2 ** number : number) * (UNITS[unit] ?? 1), name).toBe(defaults[name]);
  }
});

test("the reference has at least twenty examples, in the `ts` blocks that code.test.ts compiles", () => {
  expect(API_PAGES.flatMap((page) => blocksOf(page, "ts")).length).toBeGreaterThanOrEqual(20);
});
