// Topics with a clock that was wrong for a while, or with little bandwidth.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { HOUR_MS } from "./support/durations.js";

test("a newcomer receives later messages of a publisher whose clock was days behind for a while", async () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  const [publisher, newcomer] = [sim.peer(0), sim.peer(1)];
  const say = (text: string): void => {
    publisher.peer.topic("news").publish(Buffer.from(text));
  };
  sim.runFor(2_000);
  say("before");
  sim.crash(newcomer);
  sim.runFor(10_000);
  sim.jumpClock(publisher, -64 * HOUR_MS);
  sim.runFor(2_000);
  say("meanwhile");
  sim.jumpClock(publisher, 64 * HOUR_MS);
  sim.restart(newcomer);
  sim.runFor(5_000);
  const told: string[] = [];
  const read = async (): Promise<void> => {
    for await (const each of newcomer.peer.topic("news").subscribe()) {
      told.push(each.type === "message" ? Buffer.from(each.value).toString() : each.type);
    }
  };
  void read();
  await sim.runForAsync(5_000);
  say("after");
  await sim.runForAsync(5_000);
  expect(told).toEqual(["after"]);
});

test("a burst far beyond the retention arrives complete, even if it takes many seconds", async () => {
  const sim = new Simulator({
    seed: 1,
    peers: 2,
    start: "converged",
    network: { bytesPerMs: 200 },
  });
  sim.runFor(2_000);
  const seen = { messages: 0, missed: 0 };
  const read = async (): Promise<void> => {
    for await (const each of sim.peer(1).peer.topic("news").subscribe()) {
      if (each.type === "gap") seen.missed += each.missed;
      else seen.messages += 1;
    }
  };
  void read();
  const topic = sim.peer(0).peer.topic("news");
  for (let count = 0; count < 3_000; count += 1) topic.publish(new Uint8Array(1_000));
  await sim.runForAsync(40_000);
  expect(seen).toEqual({ messages: 3_000, missed: 0 });
});
