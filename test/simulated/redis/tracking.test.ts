// CLIENT TRACKING through faults. `test/engines/redis-tracking.test.ts` compares its options with Valkey's.

import { expect, test } from "vitest";
import { seededRandom } from "../../support/seeded-random.js";
import { range, startAgents } from "./agents.js";

async function trackingClient(options = "") {
  const agents = await startAgents(3);
  const member = await agents.withoutCopy();
  const backup = agents.sim.running.find((each) => each !== member && each !== agents.primary());
  const [client, writer] = [agents.connect(member), agents.connect(backup)];
  await agents.run(client.call("HELLO 3", `CLIENT TRACKING ON${options}`));
  return {
    ...agents,
    member,
    client,
    write: (...commands) => agents.run(writer.call(...commands)),
  };
}

test("a client is told once when a key that it has read is changed at another agent, or expires", async () => {
  const { sim, run, client, write } = await trackingClient();
  await write("SET short 1 PX 500");
  await run(client.call("GET k", "GET short"));
  await write("SET other 1", "SET k 1", "SET k 2");
  await sim.runForAsync(1_000);
  expect(client.pushed).toEqual(["*,$k", "*,$short"]);
});

test("tracking lasts for as long as its client, and through a failover", async () => {
  const { sim, run, client, primary, write } = await trackingClient(" BCAST");
  await sim.runForAsync(40_000);
  await write("SET a 1");
  sim.crash(primary());
  await write("SET b 1");
  await run(client.call("PING"));
  expect(client.pushed.filter((each) => each !== "_")).toEqual(["*,$a", "*,$b"]);
});

test("a client whose agent is cut off is told to empty its cache, and is closed once changes have gone unlogged", async () => {
  const { sim, run, member, client } = await trackingClient();
  await run(client.call("GET k"));
  sim.partition(
    [member],
    sim.running.filter((each) => each !== member),
  );
  await sim.runForAsync(10_000);
  expect([client.pushed, client.isClosed]).toEqual([["_"], false]);
  await sim.runForAsync(25_000);
  sim.heal();
  await sim.runForAsync(20_000);
  expect(client.isClosed).toBe(true);
});

test("beyond the limit of tracked keys, a client is told that its oldest ones have changed", async () => {
  const { run, member, client, servicesOf } = await trackingClient();
  servicesOf(member).limits.cacheBytes = 2_000;
  for (const key of range(10)) await run(client.call(`GET ${key}`));
  expect(client.pushed.slice(0, 2)).toEqual(["*,$0", "*,$1"]);
  expect(client.pushed).not.toContain("*,$9");
});

test.each(range(Number(process.env["REDIS_RUNS"] ?? 6)))(
  "a cache that follows the replies and invalidations in their order ends up with no stale value (seed %i)",
  { tags: "slow" },
  async (seed) => {
    const random = seededRandom(seed);
    const { sim, run, connect, primary, withoutCopy } = await startAgents(3, { seed });
    const member = await withoutCopy();
    const client = connect(member);
    await run(client.call("HELLO 3", "CLIENT TRACKING ON"));
    const cache = new Map();
    const unanswered = [];
    client.onReply = (reply) => cache.set(unanswered.shift(), reply);
    client.pushed.push = (keys) => (keys === "_" ? cache.clear() : cache.delete(keys.slice(3)));
    const writers = sim.running.map((each) => connect(each));
    let checkedCount = 0;
    for (const round of range(60)) {
      const holder = primary();
      for (const step of range(10)) {
        const key = `k${Math.floor(random() * 3)}`;
        if (random() < 0.4) void writers[Math.floor(random() * 3)].call(`APPEND ${key} x`);
        else if (!cache.has(key)) void client.call(`GET ${unanswered[unanswered.push(key) - 1]}`);
        if (step === 5 && round % 10 === 5) sim.resetConnections(random() < 0.5 ? member : holder);
        if (step === 5 && round === 30) sim.crash(holder);
        await sim.runForAsync(random());
      }
      await sim.runForAsync(round % 5 === 0 ? 6_000 : 100);
      const kept = [...cache];
      const replies = await run(
        connect(member).call("HELLO 3", ...kept.map(([key]) => `GET ${key}`)),
      );
      expect(kept.map(([, reply]) => reply)).toEqual(replies.slice(1));
      checkedCount += kept.length;
    }
    expect([client.isClosed, checkedCount > 30]).toEqual([false, true]);
  },
);
