// Tests which peers check their set-up, and when they warn. The conditions are tested beside their table.

import session from "express-session";
import { optionsFromEnv } from "gossip";
import { sessionStore } from "gossip/express-session";
import { expect, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

const PRODUCTION = { NODE_ENV: "production", GOSSIP_LISTEN: "127.0.0.1:0" };

async function start(variables = {}, options = {}) {
  const logger = new RecordingLogger();
  const peer = await startPeer({
    ...optionsFromEnv({ ...PRODUCTION, ...variables }),
    ...options,
    logger,
  });
  return { peer, warnings: () => logger.messages.filter((line) => line.startsWith("check ")) };
}

test("a peer on loopback warns at once in production, unless it has seeds or a dataDir, or ignores the check", async () => {
  const quiet = [
    await start({ NODE_ENV: "test" }),
    await start({}, { dataDir: testFolder() }),
    await start({}, { seeds: ["127.0.0.1:1"] }),
    await start({ GOSSIP_IGNORE_CHECKS: "no-keys, no-seeds" }),
  ];
  expect(quiet.flatMap(({ warnings }) => warnings()).join()).not.toContain("no-seeds");
  const { warnings } = await start();
  expect(warnings()[0]).toMatch(/^check no-seeds: .*loopback.*GOSSIP_SEEDS/);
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
  const variables = { GOSSIP_IGNORE_CHECKS: "no-seeds,lost-signal" };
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
