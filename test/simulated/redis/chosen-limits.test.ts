// CONFIG SET of maxmemory and its policy.

import { expect, test } from "vitest";
import { RecordingLogger } from "../../support/recording-logger.js";
import { range, startAgents } from "./agents.js";

const PAGE = "x".repeat(10_000);
const OOM = expect.stringMatching(/^-OOM/);
const fill = (count) => range(count).map((key) => ["SET", key, PAGE, "EX", 1_000]);

async function start(count, options = {}) {
  const agents = await startAgents(count, { store: { maxBytes: 100_000 }, ...options });
  const { sim, run, connect, restart } = agents;
  const call = (...commands) => run(connect(sim.running.at(-1)).call(...commands));
  return {
    ...agents,
    call,
    limit: async () => (await call("CONFIG GET maxmemory"))[0][2],
    async replace(member, maxBytes) {
      await run(member.peer.leave());
      await run(restart(member, { store: { maxBytes } }));
      await sim.runForAsync(3_000);
    },
  };
}

test("a raised limit applies at once, and lasts through a flush, a crash and a deploy", async () => {
  const logger = new RecordingLogger();
  const { sim, call, limit, primary, replace, run, restart } = await start(3, {
    peerOptions: { logger },
  });
  await call(...fill(12));
  expect(await call("SET a b", "CONFIG SET maxmemory 1mb", "SET a b")).toEqual([OOM, "+OK", "+OK"]);
  await call("FLUSHALL", ...fill(50));
  const first = primary();
  sim.crash(first);
  expect(await limit()).toBe("$1048576");
  await run(restart(first));
  for (const member of sim.peers) await replace(member, 100_000);
  expect([await limit(), ...(await call("DBSIZE", "SET a b"))]).toEqual(["$1048576", ":50", "+OK"]);
  expect(logger.messages.join()).not.toContain("the same options");
});

test("a deploy that changes the setting ends the choice, also if a later one changes it back", async () => {
  const { sim, call, limit, replace } = await start(2);
  await call("CONFIG SET maxmemory 1mb");
  await replace(sim.peer(0), 300_000);
  expect(await limit()).toBe("$1048576");
  await replace(sim.peer(1), 300_000);
  expect(await limit()).toBe("$300000");
  for (const member of sim.peers) await replace(member, 100_000);
  expect(await limit()).toBe("$100000");
});

test("a store beyond the agent's own setting opens whole from its disk", async () => {
  const { sim, run, call, limit, restart } = await start(1, { peerOptions: { dataDir: "disk" } });
  await call("CONFIG SET maxmemory 1mb");
  await call(...fill(50));
  sim.crash(sim.peer(0));
  await run(restart(sim.peer(0)));
  expect([await limit(), ...(await call("DBSIZE"))]).toEqual(["$1048576", ":50"]);
});

test("a chosen policy evicts at once", async () => {
  const { call } = await start(2);
  await call(...fill(12));
  await call("CONFIG SET maxmemory-policy volatile-lru");
  expect(await call("SET a b", "EXISTS 0")).toEqual(["+OK", ":0"]);
  expect((await call("INFO memory"))[0]).toContain("maxmemory_policy:volatile-lru");
});

test.each([
  ["maxmemory 1.5gb", "must be a memory value"],
  ["maxmemory 1mb maxmemory-policy allkeys-lfu", "use noeviction"],
  ["maxmemory-policy none", "must be one of"],
])("CONFIG SET %s changes nothing", async (settings, problem) => {
  const { call, limit } = await start(1);
  expect(await call(`CONFIG SET ${settings}`)).toEqual([expect.stringContaining(problem)]);
  expect(await limit()).toBe("$100000");
});

test("the log warns once when a store that refuses writes is 80 % full", async () => {
  const logger = new RecordingLogger();
  const { call } = await start(1, { peerOptions: { logger } });
  const warnings = () => logger.lines.filter(({ message }) => /keys take 8\d %/.test(message));
  await call(...fill(7));
  await call("GET a");
  expect(warnings()).toEqual([]);
  for (const command of fill(9)) await call(command, "GET a");
  expect(warnings()).toHaveLength(1);
});

test("a lowered limit evicts without a write, also if that takes several batches", async () => {
  const { call } = await start(2, { store: { maxBytes: 10_000_000, whenFull: "evict" } });
  await call(["MSET", ...range(25_000).flatMap((key) => [key, "value"])]);
  expect(await call("CONFIG SET maxmemory 100kb")).toEqual(["+OK"]);
  const [size] = await call("DBSIZE");
  expect(Number(size.slice(1))).toBeLessThan(2_000);
});
