// Tests the config file parser, including keys such as `constructor` that every object inherits.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { makePipe, testFolder } from "../../../../test/support/folder.js";
import { readConfigFile } from "./config-file.js";

async function configOf(text: string | Buffer) {
  const path = join(testFolder(), "agent.yaml");
  await writeFile(path, text);
  return readConfigFile(path);
}

test("an agent's config file accepts metadata keys such as constructor and __proto__", async () => {
  const text = "metadata:\n  constructor: a\n  __proto__: b\n  prototype: c\n  role: d\n";
  const { settings } = await configOf(text);
  expect(Object.entries(settings.metadata ?? {})).toEqual([
    ["constructor", "a"],
    ["__proto__", "b"],
    ["prototype", "c"],
    ["role", "d"],
  ]);
});

test("invalid metadata in an agent's config file is reported with its line and key", async () => {
  const fault = configOf("name: a\nmetadata:\n  constructor: ok\n  role: [1]\n");
  await expect(fault).rejects.toThrow(/agent\.yaml:4: metadata\.role must be/);
  await expect(configOf("metadata: [1]\n")).rejects.toThrow(/metadata must be keys with values/);
});

test("an agent's config file with more than 100 YAML aliases is rejected, with the line of the first alias", async () => {
  const aliases = Array.from({ length: 101 }, (_, index) => `  k${index}: *a`).join("\n");
  const fault = configOf(`name: &a x\nmetadata:\n${aliases}\n`);
  await expect(fault).rejects.toThrow(/agent\.yaml:3: more than 100 aliases/);
});

test.each(["constructor", "toString", "__proto__"])(
  "the key %s in an agent's config file is rejected as an unknown setting",
  async (key) => {
    await expect(configOf(`${key}: x\n`)).rejects.toThrow(`${key} is not a setting of the agent`);
  },
);

test("an agent's config file keeps numbers as written, accepts a scalar for a list, and treats a cluster setting without a value as unset", async () => {
  const { settings } = await configOf(
    'metadata: { version: 1.10, zip: 007, on: True }\nseeds: a, b:1\nminMembers: "2"\nreadOnly: Yes\ncluster:\nlimits: [maxSeeds=3]\n',
  );
  expect(settings).toEqual({
    metadata: { version: "1.10", zip: "007", on: "True" },
    seeds: ["a:7946", "b:1"],
    minMembers: 2,
    readOnly: true,
    limits: { maxSeeds: 3 },
  });
});

const SAVED = "name: Müller\ncluster: prod\n";

test.each([
  ["a byte-order mark", Buffer.from(`\ufeff${SAVED}`)],
  ["UTF-16", Buffer.from(`\ufeff${SAVED}`, "utf16le")],
  ["big-endian UTF-16", Buffer.from(`\ufeff${SAVED}`, "utf16le").swap16()],
  ["CR line endings", Buffer.from(SAVED.replaceAll("\n", "\r"))],
])("an agent's config file that uses %s is read like a plain UTF-8 file", async (_, bytes) => {
  expect((await configOf(bytes)).settings).toEqual({ name: "Müller", cluster: "prod" });
});

test("a Latin-1 value in an agent's config file is rejected, with its line number", async () => {
  await expect(configOf(Buffer.from(SAVED, "latin1"))).rejects.toThrow(":1: name must be UTF-8");
});

test.each([
  ["```yaml\nname: a\n```\n", "Line 1 is a Markdown fence"],
  ["name: a\n~~~\n", "Line 2 is a Markdown fence"],
  ["name:\u00a0a\n", "Line 1 has a no-break space"],
  ["name: a\ncluster:\u202fb\n", "Line 2 has a no-break space"],
  ["metadata:\n\u00a0\u00a0role: api\n", "Line 2 has a no-break space"],
  ["seeds:\n  - a:1\n  -\u00a0b:1\n", "Line 3 has a no-break space"],
])(
  "an agent's config file with the pasted text %j is rejected with an error that points to the Markdown fence or no-break space",
  async (text, cause) => {
    await expect(configOf(text)).rejects.toThrow(cause);
  },
);

test("a no-break space inside a value of an agent's config file is kept, and is not blamed for an unrelated error", async () => {
  expect((await configOf("name: a\u00a0b\n")).settings).toEqual({ name: "a\u00a0b" });
  await expect(configOf("name: a\u00a0b\nname: c\n")).rejects.toThrow(/give name once$/);
});

test("readConfigFile reads a large config file from a named pipe", { tags: "slow" }, async () => {
  const path = join(testFolder(), "pipe");
  makePipe(path);
  const text = `allowedAddresses:\n${"  - 10.0.0.1\n".repeat(20_000)}`;
  const [{ settings }] = await Promise.all([readConfigFile(path), writeFile(path, text)]);
  expect(settings.allowedAddresses).toHaveLength(20_000);
});

test("readConfigFile rejects a named pipe that holds more than 1 MiB", async () => {
  const path = join(testFolder(), "pipe");
  makePipe(path);
  writeFile(path, "x".repeat(2_000_000)).catch(() => {});
  await expect(readConfigFile(path)).rejects.toThrow(/larger than 1048576 bytes/);
});
