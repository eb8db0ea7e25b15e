// Tests `gossip store`, and an agent that holds a store.

import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "../../sockets/admin/clients.js";
import { startAgent } from "../../support/agent.js";
import { startNode } from "../../support/child.js";
import { gossip, gossipChild } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { read } from "../../support/markdown.js";
import { startPeer } from "../../support/peers.js";
import { needsPosix } from "../../support/platform.js";

const SAMPLE = read("test/released/store-export-1.jsonl");

const linesFor = (count: number): string =>
  Array.from({ length: count }, (_, index) => `{"key":"${index}","value":1}\n`).join("");

async function startHolder(options = {}) {
  const peer = await startPeer();
  const store = peer.store("sample", { ttlMs: 60_000, ...options });
  const { address } = await serve(peer, { hasStoreAccess: true });
  const run = ([command, ...argv]: string[], input?: string) =>
    gossip(["store", command, "sample", ...argv, "--admin", address], { input });
  return { store, run, address };
}

test("`gossip store` round-trips an export file in format version 1, apart from expired keys, and escapes control characters when it prints keys and values", async () => {
  const { store, run } = await startHolder();
  await store.set("null", "mine");
  expect((await run(["import"], SAMPLE)).stdout).toMatch(
    /^imported 5 keys; skipped 1 that had expired; skipped 1 that existed/,
  );
  expect([await store.get("null"), await store.get("bytes")]).toEqual([
    "mine",
    Uint8Array.of(0, 255, 10),
  ]);
  await run(["import", "--overwrite"], SAMPLE);
  const linesOf = (text: string) =>
    text
      .replace(/\d{13}/, (ms) => `${Math.round(Number(ms) / 10_000)}`)
      .split("\n")
      .sort();
  const living = SAMPLE.replace(/.*"expired".*\n/, "").replace('"keys":7', '"keys":6');
  expect(linesOf((await run(["export"])).stdout)).toEqual(linesOf(living));
  expect((await run(["keys", "--prefix", "\u001b"])).stdout).toBe("\\u001b[2J\\u000a😀\n");
  expect((await run(["get", "\u001b[2J\n😀"])).stdout).toBe("\\u009b\\u2028\n");
  expect((await run(["get", "\u001b[2J\n😀", "--json"])).stdout).toContain('"\\u009b\\u2028"');
  await run(["delete", "bytes"]);
  expect(await store.get("bytes")).toBeUndefined();
});

test("`gossip store usage` prints key prefixes and the largest entries, with control characters and spreadsheet formulas escaped", async () => {
  const { store, run } = await startHolder();
  await store.set("=a\u001b[2J\n\u202e:1", "x".repeat(100));
  await store.set("4fT9", 1);
  const [table, csv] = await Promise.all([run(["usage"]), run(["usage", "--format", "csv"])]);
  expect(table.stdout.split("\n")).toEqual([
    "KEYS  BYTES  SHARE  PREFIX",
    "1     213    66.8%  =a\\u001b[2J\\u000a\\u202e:",
    "1     106    33.2%  (no prefix)",
    "",
    "BYTES  LARGEST-ENTRY",
    "213    =a\\u001b[2J\\u000a\\u202e:1",
    "106    4fT9",
    "",
    "2 keys, 319 bytes without backups",
    "",
  ]);
  expect(csv.stdout).toContain(`prefix,"'=a\\u001b[2J\n\\u202e:",1,213,false`);
});

test("`gossip store usage` shortens long keys and prefixes for people, and keeps them whole for scripts", async () => {
  const { store, run } = await startHolder();
  const prefix = `${"k".repeat(900)}:`;
  await store.set(`${prefix}1`, 1);
  const { stdout } = await run(["usage"]);
  expect(stdout.match(/ k{79}…$/gm)).toHaveLength(2);
  for (const flag of ["--json", "--format=csv", "--no-header"])
    expect((await run(["usage", flag])).stdout).toContain(prefix);
});

test("`gossip store export` prints no data and names the missing flag when store access is disabled or the admin token is missing", async () => {
  const peer = await startPeer();
  for (const [missing, options] of [
    ["--admin-stores", {}],
    ["--admin-token-file", { token: "a-token-of-sixteen-letters" }],
  ] as const) {
    const { address } = await serve(peer, options);
    const ended = await gossip(["store", "export", "sample", "--admin", address]);
    expect(ended).toEqual({ code: 4, stdout: "", stderr: expect.stringContaining(missing) });
  }
});

test.each([
  [1, "cut off", '{"key":"b","va'],
  [4, "is full", JSON.stringify({ key: "b", value: "x".repeat(2 ** 20 - 2) })],
])(
  "a failed `gossip store import` exits with code %i and reports the line number and the number of keys imported so far (error: %s)",
  async (code, fault, line) => {
    const { run } = await startHolder({ maxBytes: 100_000 });
    expect(await run(["import"], `{"key":"a","value":1}\n\n${line}`)).toMatchObject({
      code,
      stderr: expect.stringMatching(`^gossip: line 3: .*${fault}.*so far imported 1 key`),
    });
  },
);

test("an agent's store survives a crash, and holding the store does not make the agent appear in `owners()`", async () => {
  needsPosix("signals");
  const flags = ["--store", "sessions", "--admin-stores", "--data-dir", testFolder()];
  {
    await using killed = await startAgent(flags);
    await gossip([
      "store",
      "set",
      "sessions",
      "ada",
      "[1]",
      "--ttl",
      "30d",
      "--admin",
      killed.admin,
    ]);
  }
  await using agent = await startAgent(flags);
  const peer = await startPeer({ seeds: [agent.address] });
  const { value, expiresAt } = await peer.store("sessions", { hold: false }).entry("ada");
  expect([value, Math.round((expiresAt - Date.now()) / 86_400_000)]).toEqual([[1], 30]);
  await eventually(() =>
    expect(peer.owners("key", { count: 2 })).toMatchObject([{ address: peer.address }]),
  );
  agent.signal("SIGTERM");
  expect(await agent.ended()).toBe(0);
});

test("`gossip store import` into a full store exits even though its standard input stays open", async () => {
  const { address } = await startHolder({ maxBytes: 10_000 });
  const argv = ["dist/cli/main.js", "store", "import", "sample", "--admin", address];
  const command = startNode(argv, { stdio: ["pipe", "pipe", "pipe"] });
  command.process.stdin.write(linesFor(2_001));
  expect(await command.ended).toMatchObject({ code: 4, stderr: expect.stringContaining("full") });
});

test("`gossip store import` warns if it made the store evict keys", async () => {
  const { run } = await startHolder({ maxBytes: 20_000, whenFull: "evict" });
  expect((await run(["import"], linesFor(500))).stderr).toMatch(/^warning: .* evicted \d+ /);
});

test("`gossip store export` exits with code 3 when the agent stops answering during the export", async () => {
  needsPosix("signals");
  await using agent = await startAgent(["--admin-stores"]);
  const store = (await startPeer({ seeds: [agent.address] })).store("sample");
  await store.ready();
  // Store more data than the admin connection can buffer, so that the export is still running when the agent is
  // suspended.
  for (let key = 0; key < 16; key += 1) await store.set(`${key}`, randomBytes(2 ** 20));
  const command = gossipChild([
    "store",
    "export",
    "sample",
    "--admin",
    agent.admin,
    "--timeout",
    "2s",
  ]);
  command.process.stdout.once("data", () => agent.signal("SIGSTOP"));
  expect((await command.ended).code).toBe(3);
});

test("`gossip store accept-old` opens the Redis keys from the outdated copy of the holder that stopped first", async () => {
  const flags = ["--redis", "127.0.0.1:0", "--admin-stores", "--data-dir"];
  const start = async (dataDir: string, ...more: string[]) => {
    const agent = await startAgent([...flags, dataDir, ...more]);
    onTestFinished(() => agent[Symbol.asyncDispose]());
    const run = (command: string, ...argv: string[]) =>
      gossip(["store", command, "redis", ...argv, "--admin", agent.admin]);
    return { agent, run };
  };
  const oldDir = testFolder();
  const first = await start(oldDir);
  const second = await start(testFolder(), "--seed", first.agent.address);
  await Promise.all([first, second].map(({ agent }) => agent.says(/^Redis protocol on/)));
  expect(await first.run("set", "token", '"unspent"')).toMatchObject({ code: 0 });
  first.agent.signal("SIGTERM");
  await first.agent.ended();
  expect(await second.run("delete", "token")).toMatchObject({ code: 0 });
  second.agent.signal("SIGTERM");
  await second.agent.ended();

  const { run } = await start(oldDir);
  const refused = await run("get", "token");
  expect(refused.code).not.toBe(0);
  expect(refused.stderr).toContain("gossip store accept-old redis");
  expect((await run("accept-old")).stdout).toBe("1 shard has opened\n");
  expect((await run("get", "token")).stdout).toContain("unspent");
  expect((await run("accept-old")).stdout).toBe("no shard was closed\n");
}, 60_000);
