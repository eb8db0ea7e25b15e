// Agents with `--redis-hold false`.

import { expect, test } from "vitest";
import { redisRolesOf } from "../../../src/redis/whole-keys/status.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { startAgents } from "./agents.js";

const WORKER = { store: { hold: false, maxBytes: 1 } };

/** Starts the holders first, and then the workers. */
async function start(holderCount, workerCount, options = {}) {
  const optionsAt = (index) => (index < holderCount ? {} : WORKER);
  const agents = await startAgents(holderCount + workerCount, { optionsAt, ...options });
  const { sim, run, connect } = agents;
  const [holders, workers] = [sim.peers.slice(0, holderCount), sim.peers.slice(holderCount)];
  const call = (member, ...commands) => run(connect(member).call(...commands));
  return { ...agents, holders, workers, call };
}

test("a worker gets no copy, even from the last holder, and its limit does not apply", async () => {
  const { sim, holders, workers, call, run } = await start(2, 1);
  const [worker] = workers;
  expect(await call(worker, "SET a 1", "CONFIG GET maxmemory")).toEqual([
    "+OK",
    ["*", "$maxmemory", "$268435456"],
  ]);
  sim.crash(holders[0]);
  expect(await call(worker, "INCR a")).toEqual([":2"]);
  await run(holders[1].peer.leave());
  expect(worker.peer.storeStats()[0].own).toMatchObject({ bytes: 0, heldShards: 0 });
});

test("a worker says why its port stays closed while no agent holds the keys", async () => {
  const logger = new RecordingLogger();
  const { sim, holders, workers, call, run, restart } = await start(1, 1, {
    peerOptions: { logger },
  });
  await run(Promise.all(sim.peers.map(({ peer }) => peer.leave())));
  const opened = restart(workers[0], WORKER);
  await sim.runForAsync(6_000);
  expect(logger.messages.join()).toContain("start one without --redis-hold false");
  await run(Promise.all([opened, restart(holders[0])]));
  expect(await call(workers[0], "SET a 1")).toEqual(["+OK"]);
});

test("workers do not vote: most holders go on without them, and they cannot save a single holder", async () => {
  const { sim, holders, workers, call, connect } = await start(3, 3);
  await call(workers[0], "SET a 1");
  const addresses = holders.map(({ address }) => address).sort();
  await sim.runForAsync(1_000);
  expect(redisRolesOf(workers[0].peer).voters).toEqual(addresses);
  sim.partition(holders.slice(0, 2), [holders[2], ...workers]);
  await sim.runForAsync(15_000);
  let isAnswered = false;
  const waiting = connect(workers[0]).call("INCR a");
  void waiting.then(() => (isAnswered = true));
  expect(await call(holders[0], "INCR a")).toEqual([":2"]);
  await sim.runForAsync(10_000);
  expect(isAnswered).toBe(false);
});

test("a worker reports the store under the name that its holders report, so `gossip check` finds it held", async () => {
  const { workers } = await start(1, 1);
  expect(workers[0].peer.runtime.checks.report().calledStores).toEqual(["redis"]);
});
