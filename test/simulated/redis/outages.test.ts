// What clients see while their agent cannot reach the primary.

import { expect, test } from "vitest";
import { RecordingLogger } from "../../support/recording-logger.js";
import { startAgents } from "./agents.js";

async function withThirdAgent() {
  const logger = new RecordingLogger();
  const agents = await startAgents(3, { peerOptions: { logger } });
  const { sim, primary, connect } = agents;
  const member = sim.running.find((each) => each !== primary());
  const others = sim.running.filter((each) => each !== member);
  return {
    ...agents,
    logger,
    inside: () => connect(member),
    outside: connect(primary()),
    cutOff: () => sim.partition([member], others),
  };
}

test.each([2_000, 20_000])(
  "commands wait through a split of %i ms, and take effect once",
  async (splitMs) => {
    const { sim, run, inside, cutOff } = await withThirdAgent();
    cutOff();
    const early = inside().call("INCR a");
    await sim.runForAsync(splitMs);
    const late = inside().call("INCR a", "GET a");
    sim.heal();
    expect(await run(Promise.all([early, late]))).toEqual([[":1"], [":2", "$2"]]);
  },
);

test("in a long split, a write that was sent ends its connection, and any other command gets LOADING after 90 s", async () => {
  const { sim, run, inside, outside, cutOff } = await withThirdAgent();
  const [writer, reader, later] = [inside(), inside(), inside()];
  cutOff();
  void writer.call("INCR sent");
  const read = reader.call("GET a");
  await sim.runForAsync(70_000);
  const write = later.call("INCR unsent");
  const startMs = sim.nowMs;
  const loading = [expect.stringMatching(/^-LOADING .*forget/)];
  expect(await run(Promise.all([read, write]), 100_000)).toEqual([loading, loading]);
  expect(sim.nowMs - startMs).toBeCloseTo(90_000, -3);
  expect([writer, reader, later].map(({ isClosed }) => isClosed)).toEqual([true, false, false]);
  sim.heal();
  await run(later.call("SET healed 1"));
  expect(await run(outside.call("EXISTS unsent"))).toEqual([":0"]);
});

test("PING, INFO and the log say why commands wait, until the split has healed", async () => {
  const { sim, run, inside, cutOff, logger } = await withThirdAgent();
  cutOff();
  const waiting = inside().call("GET a");
  await sim.runForAsync(15_000);
  expect(await run(inside().call("PING", "INFO server"))).toEqual([
    expect.stringMatching(/^-LOADING .*forget/),
    expect.stringMatching(/gossip_outage:.*forget/),
  ]);
  expect(logger.messages).toContainEqual(expect.stringMatching(/^redis: commands wait.*forget/));
  sim.heal();
  await run(waiting);
  expect(await run(inside().call("PING"))).toEqual(["+PONG"]);
});

test.each([
  ["was sent in a short split", 0, 1_000],
  ["was sent in a long split", 0, 20_000],
  ["has not been sent", 15_000, 1_000],
])("nothing is popped for a closed connection whose BRPOP %s", async (_, beforeMs, afterMs) => {
  const { sim, run, inside, outside, cutOff } = await withThirdAgent();
  const [gone, staying] = [inside(), inside()];
  await run(gone.call("SET link ready"));
  await run(outside.call("RPUSH jobs a b"));
  cutOff();
  await sim.runForAsync(beforeMs);
  void gone.call("BRPOP jobs 2");
  const popped = staying.call("BRPOP jobs 2");
  await sim.runForAsync(afterMs);
  gone.close();
  sim.heal();
  expect(await run(popped)).toEqual([["*", "$jobs", "$b"]]);
  expect(await run(outside.call("LRANGE jobs 0 -1"))).toEqual([["*", "$a"]]);
});

test("a subscription in a long split never fails, and gets the messages after the heal", async () => {
  const { sim, run, inside, outside, cutOff } = await withThirdAgent();
  const subscriber = inside();
  cutOff();
  await sim.runForAsync(15_000);
  const confirmed = subscriber.call("SUBSCRIBE news");
  await sim.runForAsync(100_000);
  sim.heal();
  expect(await run(confirmed)).toEqual([["*", "$subscribe", "$news", ":1"]]);
  await run(outside.call("PUBLISH news after"));
  await sim.runForAsync(100);
  expect(subscriber.pushed).toEqual(["news after"]);
});

test("a subscription in a split gets the messages that were published after it, and no earlier one", async () => {
  const { sim, run, inside, outside, cutOff } = await withThirdAgent();
  await run(inside().call("SUBSCRIBE other"));
  const subscriber = inside();
  cutOff();
  await run(outside.call("PUBLISH news before"));
  await sim.runForAsync(1_000);
  const confirmed = subscriber.call("SUBSCRIBE news");
  await run(outside.call("PUBLISH news after"));
  sim.heal();
  await run(confirmed);
  expect(subscriber.pushed).toEqual(["news after"]);
});

test("a subscriber is closed during a long split, and one that replaces it outlasts the heal", async () => {
  const { sim, run, inside, outside, cutOff } = await withThirdAgent();
  const [old, next] = [inside(), inside()];
  await run(old.call("SUBSCRIBE news"));
  cutOff();
  await run(outside.call("PUBLISH news missed"));
  await sim.runForAsync(30_000);
  expect(old.isClosed).toBe(true);
  const confirmed = next.call("SUBSCRIBE news");
  await sim.runForAsync(10_000);
  sim.heal();
  await run(confirmed);
  await run(outside.call("PUBLISH news after"));
  await sim.runForAsync(100);
  expect([next.isClosed, next.pushed]).toEqual([false, ["news after"]]);
});
