// Tests the messages and gaps that subscribers receive when publishers leave, fail or discard their logs of published
// messages, in virtual time.

import type { Subscription } from "gossip";
import { Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import { testEach } from "../../support/test-sets.js";

const MINUTE_MS = 60_000;
const DIRECT = { retain: false } as const;

function cluster() {
  const sim = new Simulator({ seed: 3, peers: 4, start: "converged" });
  sim.runFor(6_000);
  return { sim, publisher: sim.peer(0), reader: sim.peer(1) };
}

/**
 * Collects a subscription's events: the first byte of each message, and each gap as `reason count`, followed by `+` if
 * the count is unknown.
 */
function read(subscription: Subscription<Uint8Array>): unknown[] {
  const got: unknown[] = [];
  void (async () => {
    for await (const event of subscription) {
      got.push(
        event.type === "gap"
          ? `${event.reason} ${event.missed}${event.countUnknown ? "+" : ""}`
          : event.value?.[0],
      );
    }
  })();
  return got;
}

test("a message on a topic with `retain: false` is not sent to a member that has no subscriber", async () => {
  const { sim, publisher, reader } = cluster();
  const got = read(reader.peer.topic("room").subscribe());
  await sim.runForAsync(1_000);
  const before = sim.peer(2).peer.stats().bytesIn.messages;
  publisher.peer.topic("room", DIRECT).publish(Uint8Array.of(1));
  await sim.runForAsync(2_000);
  expect([got, sim.peer(2).peer.stats().bytesIn.messages]).toEqual([[1], before]);
});

test("a subscriber that was cut off from the cluster gets gap events with the number of unretained topic messages that it missed", async () => {
  const { sim, publisher, reader } = cluster();
  const got = read(reader.peer.subscribe("room.*"));
  await sim.runForAsync(1_000);
  publisher.peer.topic("room.a", DIRECT).publish(Uint8Array.of(1));
  await sim.runForAsync(1_000);
  sim.partition(
    [reader],
    sim.peers.filter((each) => each !== reader),
  );
  await sim.runForAsync(30_000);
  for (const room of ["room.a", "room.a", "room.b"])
    publisher.peer.topic(room, DIRECT).publish(Uint8Array.of(2));
  await sim.runForAsync(12_000);
  sim.heal();
  await sim.runForAsync(MINUTE_MS);
  expect(got).toEqual([1, "not-retained 2", "not-retained 1"]);
  expect(publisher.peer.stats().rejected.undelivered).toBe(3);
});

test("a subscriber that stalls for 9 s and is declared failed loses no unretained topic message", async () => {
  const { sim, publisher, reader } = cluster();
  const got = read(reader.peer.topic("room").subscribe());
  await sim.runForAsync(1_000);
  sim.pause(reader);
  for (let second = 0; second < 9; second += 1) {
    publisher.peer.topic("room", DIRECT).publish(Uint8Array.of(second));
    await sim.runForAsync(1_000);
  }
  expect(publisher.peer.members().has(reader.peer.address)).toBe(false);
  sim.resume(reader);
  await sim.runForAsync(10_000);
  expect(got).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
});

test("when a publisher of unretained topic messages crashes, its subscribers get a gap event with an unknown count", async () => {
  const { sim, publisher, reader } = cluster();
  const got = read(reader.peer.topic("room").subscribe());
  await sim.runForAsync(1_000);
  publisher.peer.topic("room", DIRECT).publish(Uint8Array.of(1));
  await sim.runForAsync(1_000);
  sim.crash(publisher);
  await sim.runForAsync(10_000);
  expect(got).toEqual([1, "publisher-failed 0+"]);
});

test.each([
  ["a data directory", { dataDir: "disk" }, MINUTE_MS],
  ["nothing", {}, 3_000],
])(
  "a subscription resumed from a cursor gets no gap or duplicate when its peer restarts isolated and without seeds (saved state: %s)",
  async (_, options, ms) => {
    const sim = new Simulator({ seed: 1, peers: 2, options: { ...options, cluster: "shop" } });
    await sim.runForAsync(3_000);
    const topicAt = (index: number) => sim.peer(index).peer.topic("orders");
    const before = topicAt(1).subscribe();
    read(before);
    topicAt(0).publish(Uint8Array.of(1));
    await sim.runForAsync(3_000);
    sim.crash(sim.peer(1));
    sim.partition([sim.peer(0)], [sim.peer(1)]);
    sim.restart(sim.peer(1), { seeds: [] });
    const after = topicAt(1).subscribe({ from: before.cursor });
    const got = read(after);
    await sim.runForAsync(ms);
    sim.heal();
    await sim.runForAsync(2 * MINUTE_MS);
    expect([got, after.cursor]).toEqual([[], before.cursor]);
  },
);

test("a restarted subscriber gets no gap event for an unretained message that was published before its restart", async () => {
  const { sim, publisher, reader } = cluster();
  const room = publisher.peer.topic("room", DIRECT);
  read(reader.peer.topic("room").subscribe());
  await sim.runForAsync(1_000);
  sim.crash(reader);
  await sim.runForAsync(10_000);
  room.publish(Uint8Array.of(1));
  await sim.runForAsync(1_000);
  sim.restart(reader);
  const subscription = reader.peer.topic("room").subscribe();
  const got = read(subscription);
  void subscription.ready().then(() => room.publish(Uint8Array.of(2)));
  await sim.runForAsync(10_000);
  expect(got).toEqual([2]);
});

testEach({ quick: [false], slow: [true] })(
  "a subscription resumed from an old cursor reports how many messages it missed, or an unknown number if the topic's log was discarded (retain: %s)",
  async (isRetained) => {
    const { sim, publisher, reader } = cluster();
    const topic = publisher.peer.topic("orders", { retain: isRetained && { forMs: 1_000 } });
    const first = reader.peer.topic("orders").subscribe();
    read(first);
    await sim.runForAsync(1_000);
    topic.publish(Uint8Array.of(1));
    await sim.runForAsync(1_000);
    await first.return?.();
    await sim.runForAsync(1_000);
    for (let count = 0; count < 50; count += 1) topic.publish(Uint8Array.of(2));
    const resumedAfter = async (pauseMs: number) => {
      await sim.runForAsync(pauseMs);
      const subscription = sim.peer(2).peer.topic("orders").subscribe({ from: first.cursor });
      const got = read(subscription);
      await sim.runForAsync(5_000);
      await subscription.return?.();
      return got;
    };
    expect(await resumedAfter(MINUTE_MS)).toEqual(["not-retained 50"]);
    expect(await resumedAfter(13 * MINUTE_MS)).toEqual(["not-retained 0+"]);
  },
);

test.each([false, true])(
  "discarding an idle topic's log causes no gap and no reused message ID when publishing resumes 14 minutes later (retain: %s)",
  { tags: "slow" },
  async (retain) => {
    const { sim, publisher, reader } = cluster();
    const got = [
      read(reader.peer.topic("named").subscribe()),
      read(reader.peer.subscribe("job.*")),
    ];
    const ids: string[] = [];
    await sim.runForAsync(1_000);
    for (const value of [1, 2]) {
      publisher.peer.topic("named", { retain }).publish(Uint8Array.of(value));
      ids.push(publisher.peer.topic("job.7", { retain }).publish(Uint8Array.of(value)));
      await sim.runForAsync(14 * MINUTE_MS);
    }
    expect(got).toEqual([
      [1, 2],
      [1, 2],
    ]);
    expect(new Set(ids).size).toBe(2);
    expect([...sim.peer(2).topicLogs]).toEqual([]);
  },
);
