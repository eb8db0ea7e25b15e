// Tests which peers check their set-up, and when they warn. The conditions are tested beside their table.

import session from "express-session";
import { optionsFromEnv } from "gossip";
import { sessionStore } from "gossip/express-session";
import { expect, test, vi } from "vitest";
import { gossip } from "../support/command.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { allowNoKeys } from "../support/no-keys.js";
import { startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

const PRODUCTION = {
  NODE_ENV: "production",
  GOSSIP_LISTEN: "127.0.0.1:0",
  GOSSIP_SEEDS: "127.0.0.1:1",
  GOSSIP_ALONE_AFTER: "0s",
};

async function start(variables = {}, options = {}) {
  const logger = new RecordingLogger();
  const peer = await startPeer({
    ...optionsFromEnv({ ...PRODUCTION, ...variables }),
    ...options,
    logger,
  });
  return { peer, warnings: () => logger.messages.filter((line) => line.startsWith("check ")) };
}

test("in production, a peer without seeds or a dataDir does not start, unless it ignores the check", async () => {
  await expect(start({ GOSSIP_SEEDS: "" })).rejects.toThrow(
    /would form a cluster of its own: set GOSSIP_SEEDS.*GOSSIP_DATA_DIR/,
  );
  await start({ GOSSIP_SEEDS: "", NODE_ENV: "test" });
  await start({ GOSSIP_SEEDS: "" }, { dataDir: testFolder() });
  await start({ GOSSIP_SEEDS: "" }, { seeds: ["127.0.0.1:1"] });
  await start({ GOSSIP_SEEDS: "" }, { cluster: "shop", seeds: [() => ["127.0.0.1:1"]] });
  await start({ GOSSIP_SEEDS: "", GOSSIP_IGNORE_CHECKS: "no-keys, no-seeds" });
});

test("in production beyond loopback, options from code need seeds or a dataDir too", async () => {
  allowNoKeys();
  vi.stubEnv("NODE_ENV", "production");
  const options = { address: "0.0.0.0:0", advertiseAddress: "127.0.0.1:0" };
  await expect(startPeer(options)).rejects.toThrow("GOSSIP_SEEDS");
  await startPeer({ ...options, dataDir: testFolder() });
});

test("beyond loopback, a peer without keys does not start, unless it ignores the check", async () => {
  const options = { address: "0.0.0.0:0", advertiseAddress: "127.0.0.1:0" };
  await expect(startPeer(options)).rejects.toThrow(/GOSSIP_KEYS.*GOSSIP_IGNORE_CHECKS=no-keys/);
  vi.stubEnv("GOSSIP_IGNORE_CHECKS", "no-seeds");
  await expect(startPeer(options)).rejects.toThrow("GOSSIP_KEYS");
  await startPeer({ ...options, keys: [Buffer.alloc(32, 7).toString("base64")] });
  allowNoKeys();
  await startPeer(options);
});

test.each([
  [["run", "--", "true"], { GOSSIP_LISTEN: "127.0.0.1:0" }, 0],
  [["run", "--", "true"], { NODE_ENV: "production" }, 2],
  [["run", "--", "true"], { GOSSIP_LISTEN: "0.0.0.0:0", GOSSIP_IGNORE_CHECKS: "no-keys" }, 2],
  [["agent", "--store", "carts"], { NODE_ENV: "production" }, 2],
  [["agent"], { NODE_ENV: "production" }, 0],
])("without seeds, gossip %j with %j ends with %i", async ([command, ...words], env, code) => {
  expect(await gossip([command, "--check", ...words], { env })).toMatchObject({ code });
});

test("the refusal of an agent with a store says that its keys are at risk", async () => {
  const env = { NODE_ENV: "production" };
  const { stdout, stderr } = await gossip(["agent", "--check", "--store", "carts"], { env });
  expect(stdout + stderr).toContain("keys of its own");
});

test("a misspelt name in GOSSIP_IGNORE_CHECKS causes a warning", () => {
  const emit = vi.spyOn(process, "emitWarning").mockReturnValue();
  optionsFromEnv({ ...PRODUCTION, GOSSIP_IGNORE_CHECKS: "no-key" });
  expect(emit.mock.calls.join()).toContain('"no-key" is none of no-keys');
});

test.each([
  ["backing", ["sessions"]],
  ["both", ["sessions"]],
  ["cluster", []],
])(
  'with readFrom: "%s", the peer reports %j as its stores with a backing store',
  async (readFrom, expected) => {
    const { peer } = await start();
    await sessionStore(peer, { backing: new session.MemoryStore(), readFrom }).ready();
    expect(peer.runtime.checks.report().backedStores).toEqual(expected);
  },
);

test("the only holder warns once for each store without a backing store, and a one-off member neither counts nor runs checks", async () => {
  const variables = { GOSSIP_SEEDS: "", GOSSIP_IGNORE_CHECKS: "no-seeds,lost-signal" };
  const { peer, warnings } = await start(variables);
  const script = await start(variables, { oneOff: true, seeds: [peer.address] });
  expect(script.peer.runtime.checks.report().isChecked).toBe(false);
  sessionStore(peer, { backing: new session.MemoryStore() });
  for (const name of ["sessions", "auth"]) await peer.store(name).set("ada", 1);
  expect(warnings()).toEqual([]);
  const { setTimer } = peer.environment;
  peer.environment.setTimer = (call, ms) => setTimer(call, ms === 1_000 ? 1 : ms);
  await eventually(() => expect(warnings()).toHaveLength(1));
  await peer.store("carts").set("ada", 1);
  await eventually(() => expect(warnings().at(-1)).toContain('"carts"'));
  expect(warnings().slice(0, -1)).toEqual([
    expect.stringMatching(/no-backup.*"auth".*second replica/),
  ]);
});
