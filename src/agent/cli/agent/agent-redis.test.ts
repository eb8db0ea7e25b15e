import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../test/support/folder.js";
import { redisOptionsOf } from "./agent-redis.js";
import { readConfigFile } from "./config-file.js";

function fileWith(text) {
  const path = join(testFolder(), "file");
  writeFileSync(path, text);
  return path;
}

const optionsOf = (password) =>
  redisOptionsOf({ redis: "127.0.0.1:0", redisPasswordFile: fileWith(password), stores: {} });

test("the line break that ends the password file is no part of the password", async () => {
  expect(await optionsOf("secret\r\n")).toMatchObject({ password: "secret" });
});

test("a second line in the password file is refused, and the error shows no password", async () => {
  const { message } = await optionsOf("secret\nolder\n").catch((error) => error);
  expect(message).toContain("more than one line");
  expect(message).not.toMatch(/secret|older/);
});

test.each(["none", "redis://:secret@127.0.0.1:6379"])(
  "the setting `redis: %s` is refused, and the error shows no password",
  async (address) => {
    const { message } = await readConfigFile(fileWith(`redis: ${address}`)).catch((error) => error);
    expect(message).toContain("or be left out");
    expect(message).not.toContain("secret");
  },
);
