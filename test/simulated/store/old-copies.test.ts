// Tests that a copy which may lack acknowledged writes serves only after an operator has accepted it.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { settle } from "../support/settle.js";
import { range, SHARDS } from "./cluster.js";

const KEYS = range(32).map((index) => `token-${index}`);
const CLOSED = [expect.stringContaining("gossip store accept-old tokens")];

/** Starts three members with journals, and gives each token the value 1. */
async function world({ peerOptions, ...options } = {}) {
  const sim = new Simulator({
    seed: 1,
    peers: 3,
    start: "stopped",
    options: { dataDir: "data", ...peerOptions },
  });
  const [stores, errors] = [[], []];
  const onError = ({ message }) => errors.push(message);
  const start = async (indexes, { hold = true, ...how } = {}) => {
    const seeds = [...sim.running, ...indexes.map((index) => sim.peer(index))].map(
      ({ address }) => address,
    );
    for (const index of indexes) {
      sim.restart(sim.peer(index), { seeds, ...how });
      const { stores: all } = sim.peer(index).peer.runtime.features;
      stores[index] = all.open("tokens", { hold, onError, timeoutMs: 2_000, ...options }, SHARDS);
    }
    await sim.runForAsync(12_000);
  };
  const end = async (how, indexes) => {
    for (const index of indexes) sim[how](sim.peer(index));
    await sim.runForAsync(10_000);
  };
  const each = async (index, method, value?) => {
    const calls = KEYS.map((key) =>
      stores[index][method](key, value).catch(({ message }) => message),
    );
    const results = await settle(sim, Promise.all(calls));
    return [...new Set(results)].sort();
  };
  const accept = async (index) => await settle(sim, stores[index].acceptOldCopies());
  await start([0, 1, 2]);
  await each(0, "set", 1);
  return { sim, start, end, each, accept, errors };
}

/** Member 2 ends, the tokens are spent, and the other members end. Then only member 2 starts. */
async function startFirstOut(how, options?) {
  const started = await world(options);
  const { sim, start, end, each } = started;
  await end(how, [2]);
  await each(0, "take");
  await end(how, [0, 1]);
  await start([2]);
  await sim.runForAsync(130_000);
  return started;
}

test.each(["leave", "crash"])(
  "after a %s, a member that starts alone returns no spent token, and serves again when the others return",
  async (how) => {
    const { start, each, errors } = await startFirstOut(how);
    for (const answer of await each(2, "get")) expect(answer).toEqual(CLOSED[0]);
    expect(errors).toContainEqual(CLOSED[0]);
    await start([0, 1]);
    expect(await each(2, "get")).toEqual([undefined]);
  },
);

test("old copies serve once they are accepted, and stay open through a restart", async () => {
  const { start, end, each, accept } = await startFirstOut("leave");
  expect(await accept(2)).toBeGreaterThan(0);
  expect(await each(2, "get")).toEqual([1, undefined]);
  await end("crash", [2]);
  await start([2]);
  expect([await each(2, "get"), await accept(2)]).toEqual([[1, undefined], 0]);
});

test("a cache opens empty instead of serving an old copy", async () => {
  const { each } = await startFirstOut("leave", { whenFull: "evict", journal: true });
  expect(await each(2, "get")).toEqual([undefined]);
});

test("an old copy that returns long after its shard has opened empty revives no key", async () => {
  const { sim, start, end, each, errors } = await world();
  await end("leave", [2]);
  await each(0, "take");
  await end("crash", [0, 1]);
  await start([0], { disk: "lost" });
  await sim.runForAsync(130_000);
  await start([2]);
  await sim.runForAsync(130_000);
  expect(await each(0, "get")).toEqual([undefined]);
  expect(errors.join()).toContain("of a returning old copy were dropped");
});

test("an old copy's keys can still be accepted if a member without data has started just before it", async () => {
  const { start, end, each, accept } = await world();
  await end("leave", [2]);
  await end("crash", [0, 1]);
  await start([0], { disk: "lost" });
  await start([2]);
  expect(await each(0, "get")).not.toContain(1);
  await accept(0);
  expect(await each(0, "get")).toContain(1);
});

test("after two of three holders crash, the return of one of them opens all shards", async () => {
  const { start, end, each } = await world();
  await end("crash", [1, 2]);
  await start([1]);
  expect(await each(0, "get")).toEqual([1]);
});

test("the member that stopped last hands over the keys in its journal, even if it restarts with hold: false", async () => {
  const { start, end, each } = await world();
  await end("leave", [0, 1]);
  await each(2, "set", 2);
  await end("leave", [2]);
  await start([0, 1]);
  await start([2], { hold: false });
  expect(await each(0, "get")).toEqual([2]);
});

test("after an operator has accepted the loss of a disk, a restart does not wait for that disk again", async () => {
  const { start, end, each, accept } = await world();
  await end("crash", [0, 1, 2]);
  await start([0, 1]);
  await accept(0);
  await end("crash", [0, 1]);
  await start([0, 1]);
  expect(await each(0, "get")).toEqual([1]);
});

test("a current copy brings back the keys that were dropped from an old copy", async () => {
  const { sim, start, end, each } = await world();
  await end("leave", [2]);
  await end("crash", [0, 1]);
  await start([0], { disk: "lost" });
  await sim.runForAsync(130_000);
  await start([2]);
  await sim.runForAsync(130_000);
  await start([1]);
  expect(await each(0, "get")).toEqual([1]);
});

test("in development mode, an old copy opens by itself", async () => {
  const peerOptions = { dev: true, logger: new RecordingLogger() };
  const { each } = await startFirstOut("leave", { peerOptions });
  expect((await each(2, "get")).filter(Boolean)).toEqual([1]);
});
