// Tests what `gossip redis copy` refuses and reports. test/sockets/redis/copy.test.ts tests the copied values.

import { expect, onTestFinished, test, vi } from "vitest";
import { startRedisServers } from "../../../../test/support/redis/servers.js";
import { copyServer } from "./copy-server.js";

async function serverWith(...writes) {
  const { client, addresses } = await startRedisServers(1);
  await client.pipeline(writes);
  return { client, url: `redis://${addresses[0]}` };
}

test("without --overwrite, a copy keeps the target's keys, names each key that it leaves behind, and fails", async () => {
  const from = await serverWith("SET text new", "RPUSH list new", "SET other new");
  const to = await serverWith("SET text old", "RPUSH list old");
  const printed = vi.spyOn(console, "log").mockImplementation(() => {});
  onTestFinished(() => printed.mockRestore());
  await expect(copyServer(from.url, to.url, false)).rejects.toThrow(
    "copied 1 key, and left 2 behind",
  );
  expect(printed.mock.calls.flat().sort()).toEqual([
    expect.stringMatching(/database 0: list: .*--overwrite/),
    expect.stringMatching(/database 0: text: .*--overwrite/),
  ]);
  expect(await to.client.pipeline(["MGET text other", "LRANGE list 0 -1"])).toEqual([
    ["*", "$old", "$new"],
    ["*", "$old"],
  ]);
});

test("a copy between servers that share their keys is refused, and changes no key", async () => {
  const { client, url } = await serverWith("RPUSH list a");
  await expect(copyServer(url, url, true)).rejects.toThrow("share their keys");
  expect(await client.pipeline(["KEYS *"])).toEqual([["*", "$list"]]);
});

test.each([
  [":secret@127.0.0.1:0", "must be a URL"],
  ["redis://:secret%@127.0.0.1:0", "percent-encode the password"],
  ["redis://:secret@127.0.0.1:0/3", "covers all databases"],
])("the URL %s is refused, and the error shows no password", async (url, advice) => {
  const { message } = await copyServer(url, url, false).catch((error) => error);
  expect(message).toContain(advice);
  expect(message).not.toContain("secret");
});
