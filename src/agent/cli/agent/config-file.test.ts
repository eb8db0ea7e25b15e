// Keys that every object has, like `constructor`, get no special treatment.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../test/support/folder.js";
import { readConfigFile } from "./config-file.js";

async function configOf(text: string | Buffer) {
  const path = join(testFolder(), "agent.yaml");
  await writeFile(path, text);
  return readConfigFile(path);
}

test("metadata may have any key", async () => {
  const text = "metadata:\n  constructor: a\n  __proto__: b\n  prototype: c\n  role: d\n";
  const { settings } = await configOf(text);
  expect(Object.entries(settings.metadata ?? {})).toEqual([
    ["constructor", "a"],
    ["__proto__", "b"],
    ["prototype", "c"],
    ["role", "d"],
  ]);
});

test("a fault in the metadata is told with its line and key", async () => {
  const fault = configOf("name: a\nmetadata:\n  constructor: ok\n  role: [1]\n");
  await expect(fault).rejects.toThrow(/agent\.yaml:4: metadata\.role must be/);
  await expect(configOf("metadata: [1]\n")).rejects.toThrow(/metadata must be keys with values/);
});

test("more aliases than anybody needs are refused with the line where they begin", async () => {
  const aliases = Array.from({ length: 101 }, (_, index) => `  k${index}: *a`).join("\n");
  const fault = configOf(`name: &a x\nmetadata:\n${aliases}\n`);
  await expect(fault).rejects.toThrow(/agent\.yaml:3: more than 100 aliases/);
});

test.each(["constructor", "toString", "__proto__"])("%s is no setting", async (key) => {
  await expect(configOf(`${key}: x\n`)).rejects.toThrow(`${key} is not a setting of the agent`);
});

test("a value keeps its digits, a scalar stands for a list, and an empty key is unset", async () => {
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
  ["CR line ends", Buffer.from(SAVED.replaceAll("\n", "\r"))],
])("a file with %s reads like a plain one", async (_, bytes) => {
  expect((await configOf(bytes)).settings).toEqual({ name: "Müller", cluster: "prod" });
});

test("a value in Latin-1 is refused with its line", async () => {
  await expect(configOf(Buffer.from(SAVED, "latin1"))).rejects.toThrow(":1: name must be UTF-8");
});

test.each([
  ["```yaml\nname: a\n```\n", "Line 1 is a Markdown fence"],
  ["name: a\n~~~\n", "Line 2 is a Markdown fence"],
  ["name:\u00a0a\n", "Line 1 has a no-break space"],
  ["name: a\ncluster:\u202fb\n", "Line 2 has a no-break space"],
  ["metadata:\n\u00a0\u00a0role: api\n", "Line 2 has a no-break space"],
  ["seeds:\n  - a:1\n  -\u00a0b:1\n", "Line 3 has a no-break space"],
])("the error for the pasted text %j names its cause", async (text, cause) => {
  await expect(configOf(text)).rejects.toThrow(cause);
});

test("a no-break space in a value is kept, and is not blamed for another error", async () => {
  expect((await configOf("name: a\u00a0b\n")).settings).toEqual({ name: "a\u00a0b" });
  await expect(configOf("name: a\u00a0b\nname: c\n")).rejects.toThrow(/give name once$/);
});
