// Keys that every object has, like `constructor`, get no special treatment.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../test/support/folder.js";
import { readConfigFile } from "./config-file.js";

async function configOf(text: string) {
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
  await expect(configOf(`${key}: x\n`)).rejects.toThrow(`${key} is no setting of an agent`);
});
