import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../test/support/folder.js";
import { readConfigFile } from "./config-file.js";

async function storesIn(yaml: string) {
  const path = join(testFolder(), "agent.yaml");
  writeFileSync(path, `stores:\n  ${yaml}\n`);
  return (await readConfigFile(path)).settings.stores;
}

test.each([
  ["[sessions, carts]", { sessions: { ttlMs: 86_400_000 }, carts: {} }],
  ["a: { nearCacheBytes: 0 }", { a: { nearCacheBytes: 0 } }],
  ["rate-limits:", { "rate-limits": { whenFull: "evict" } }],
  ["cache: { maxBytes: 1.5 GiB }", { cache: { whenFull: "evict", maxBytes: 1.5 * 2 ** 30 } }],
  ["sessions: { ttlMs: 30 days, journal: no }", { sessions: { ttlMs: 2_592e6, journal: false } }],
  [
    "a: { ttlMs: Infinity, recoveryMs: 0, maxBytes: 1000 }",
    { a: { ttlMs: Infinity, recoveryMs: 0, maxBytes: 1_000 } },
  ],
])(
  "an agent parses the stores setting %s, and adds an adapter's default options to a store with that adapter's name",
  async (yaml, stores) => {
    expect(await storesIn(yaml)).toEqual(stores);
  },
);

test.each([
  ["a:\n    maxbytes: 1", ":3: stores.a.maxbytes is not an option of a store"],
  ["a:\n    maxBytes: 1.000 MB", ":3: stores.a.maxBytes must be"],
  ["a: { timeoutMs: 2 min }", ":2: stores.a.timeoutMs must be 1 to 60000"],
  ["a: { nearCacheBytes: 8 XB }", ":2: stores.a.nearCacheBytes must be"],
  ["a: evict", ":2: stores.a must be empty, or have options"],
  ["- name: a", ":1: stores must be a list of names"],
  ['[""]', ":1: stores must have names"],
])(
  "an agent rejects the stores setting %j, and names its line in the config file",
  async (yaml, fault) => {
    await expect(storesIn(yaml)).rejects.toThrow(fault);
  },
);
