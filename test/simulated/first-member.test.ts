// Tests when a starting peer concludes that it is the first member and acts alone, for example by opening empty shards.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";
import { settle } from "./support/settle.js";

const text = (value: string) => Buffer.from(value);
const NAME = "pods.test:7946";

/**
 * Makes a peer hold the shards named "carts". Counts in `opens.empty` each shard that opens without state from a
 * previous holder.
 */
function host({ peer }: SimPeer, opens = { empty: 0 }) {
  const open = (_: number, bytes?: Uint8Array) => {
    if (bytes === undefined) opens.empty += 1;
    return {};
  };
  const shards = peer.shards("carts", { count: 8, open, close: () => text("state"), onError() {} });
  shards.handle("get", {}, () => text("answer"));
  return shards;
}

function abortAfter(sim: Simulator, delayMs: number): AbortSignal {
  const controller = new AbortController();
  sim.after(delayMs, () => controller.abort());
  return controller.signal;
}

function publishAndFlush({ peer }: SimPeer, options = {}) {
  peer.topic("room", { retain: false }).publish(text("hello"));
  return peer.flush(options);
}

describe.each([0, 300, 3_000, 11_000, 60_000])("a seed that restarts after %i ms", (awayMs) => {
  testEach({
    quick: [
      [2, "leave"],
      [5, "crash"],
    ],
    slow: [[5, "leave"]],
  })(
    "a seed peer that restarts in a cluster of %i after a %s finds the cluster's existing map entries",
    async (peers, how) => {
      const sim = new Simulator({ seed: awayMs + peers, peers });
      const seed = sim.peer(0);
      const opens = { empty: 0 };
      for (const peer of sim.peers) host(peer, opens);
      await settle(sim, sim.peer(1).peer.map("flags").set("a", text("chosen"), { seenBy: "all" }));
      await sim.runForAsync(5_000);
      opens.empty = 0;
      if (how === "leave") await settle(sim, seed.peer.leave());
      else sim.crash(seed);
      await sim.runForAsync(awayMs);

      sim.restart(seed);
      host(seed, opens);
      const flags = seed.peer.map("flags");
      expect(
        await settle(
          sim,
          flags.ready().then(() => flags.has("a")),
        ),
      ).toBe(true);
      await sim.runForAsync(5_000);
      expect(seed.peer.stats().shardsOpen).toBeGreaterThan(0);
      if (how === "leave") expect(opens.empty).toBe(0);
    },
  );
});

test.each([2, 5])(
  "a restarted seed in a cluster of %i delivers its first unretained topic message to all subscribers",
  async (peers) => {
    const sim = new Simulator({ seed: 1, peers });
    const seed = sim.peer(0);
    const rooms = sim.peers.slice(1).map(({ peer }) => peer.subscribe("room"));
    await sim.runForAsync(5_000);
    sim.crash(seed);
    await sim.runForAsync(3_000);
    sim.restart(seed);
    await settle(sim, publishAndFlush(seed));
    for (const room of rooms) expect((await settle(sim, room.next())).value.type).toBe("message");
  },
);

test("a seed and another member that restart together open no empty shards while a third member still has the state", async () => {
  const sim = new Simulator({ seed: 1, peers: 3 });
  const opens = { empty: 0 };
  for (const peer of sim.peers) host(peer, opens);
  await sim.runForAsync(5_000);
  const pair = [sim.peer(0), sim.peer(2)];
  for (const { peer } of pair) await settle(sim, peer.leave());
  await sim.runForAsync(3_100);
  opens.empty = 0;
  for (const peer of pair) sim.restart(peer);
  for (const peer of pair) host(peer, opens);
  await sim.runForAsync(5_000);
  expect(opens.empty).toBe(0);
  expect(sim.peer(0).peer.stats().shardsOpen).toBeGreaterThan(0);
});

test.each([3_000, 3_300, 3_600])(
  "a seed that restarts after %i ms opens no shard empty while another member has the shard's state, even if waiting requests have short deadlines",
  async (awayMs) => {
    const sim = new Simulator({ seed: 1, peers: 3 });
    const [seed, caller] = [sim.peer(0), sim.peer(2)];
    host(sim.peer(1));
    await sim.runForAsync(5_000);
    for (const { peer } of [seed, caller]) await settle(sim, peer.leave());
    await sim.runForAsync(awayMs);
    for (const peer of [seed, caller]) sim.restart(peer);
    const opens = { empty: 0 };
    void caller.peer
      .shards("carts", { count: 8 })
      .request("key", "get", text(""), { timeoutMs: 100 });
    const signal = abortAfter(sim, 1_500);
    await settle(sim, host(seed, opens).request("key", "get", text(""), { signal }));
    expect(opens.empty).toBe(0);
  },
);

test("a seed that has left is redialled every second for five minutes, and less often after that", () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  sim.runFor(5_000);
  sim.leave(sim.peer(0));
  const { counters } = sim.peer(1).host;
  const dialsIn = (durationMs: number) => {
    const before = counters.dials;
    sim.runFor(durationMs);
    return counters.dials - before;
  };
  for (let second = 0; second < 300; second += 1) expect(dialsIn(1_000)).toBeGreaterThan(0);
  expect(dialsIn(60_000)).toBeLessThan(30);
});

describe("a peer on a fixed port without seeds", () => {
  test("a peer with a fixed port and no seeds is ready and owns keys at once, but opens shards only after waiting 2 s for other members", async () => {
    const sim = new Simulator({ seed: 1, peers: 1, options: { ready: "auto" } });
    const { peer } = sim.peer(0);
    host(sim.peer(0));
    await settle(sim, peer.ready());
    expect(peer.owner("key")?.address).toBe(peer.address);
    expect(peer.health()).toMatchObject({ isJoined: true, stage: "listening" });
    expect(peer.health().waitsFor).toMatch(/to find it/);
    await sim.runForAsync(1_800);
    expect(peer.stats().shardsOpen).toBe(0);
    await sim.runForAsync(300);
    expect([peer.health().stage, peer.stats().shardsOpen]).toEqual(["alone", 8]);
  });

  test("a peer with a fixed port and no seeds drops no unretained topic message during its startup wait for other members", () => {
    const options = { limits: { maxPublishQueueBytes: 2 ** 20 } };
    const { peer } = new Simulator({ seed: 1, peers: 1, options }).peer(0);
    const room = peer.topic("room", { retain: false });
    for (let sent = 0; sent < 100; sent += 1) room.publish(new Uint8Array(50_000));
    expect(peer.stats().rejected.undelivered).toBe(0);
  });

  describe.each([1, 2])("in a cluster of %i", (peers) => {
    const calls: [string, (sim: SimPeer, wait: object) => Promise<unknown>][] = [
      ["a map's ready()", ({ peer }, wait) => peer.map("flags").ready(wait)],
      [
        "a write",
        ({ peer }, wait) => peer.map("flags").set("a", text("b"), { seenBy: "all", ...wait }),
      ],
      ["presence's ready()", ({ peer }, wait) => peer.presence("users").ready(wait)],
      ["a flush", (sim, wait) => publishAndFlush(sim, wait)],
      ["a request to a shard", (sim, wait) => host(sim).request("key", "get", text(""), wait)],
    ];

    test.each(calls)(
      "a peer without seeds cuts short its 2 s startup wait for other members, so that %s succeeds within a 100 ms timeout",
      async (_, call) => {
        const sim = new Simulator({ seed: 1, peers });
        await settle(sim, call(sim.peer(0), { timeoutMs: 100 }));
      },
    );

    test.each(calls)(
      "a peer without seeds cuts short its 2 s startup wait for other members, so that %s succeeds before being aborted at 1.2 s",
      async (_, call) => {
        const sim = new Simulator({ seed: 1, peers });
        await settle(sim, call(sim.peer(0), { signal: abortAfter(sim, 1_200) }));
      },
    );
  });

  describe.each([1, 3])("as one of %i members that can hold a set of shards", (candidates) => {
    test.each(["timeout", "signal"])(
      "a shard request with a 1.2 s %s is answered in time, even when the whole cluster has only just started",
      async (limit) => {
        const sim = new Simulator({ seed: 1, peers: candidates + 1 });
        for (const peer of sim.peers.slice(0, candidates)) host(peer);
        const wait = limit === "signal" ? { signal: abortAfter(sim, 1_200) } : { timeoutMs: 1_200 };
        const carts = sim.peer(candidates).peer.shards("carts", { count: 8 });
        await settle(sim, carts.request("key", "get", text(""), wait));
      },
    );
  });

  test.each([0, 200])(
    "a cluster's first peer hands over its shards with their state, even if it leaves only %i ms after the second member became ready",
    async (agoMs) => {
      const sim = new Simulator({
        seed: 1,
        peers: 2,
        start: "stopped",
        options: { ready: "auto" },
      });
      const [first, second] = [sim.peer(0), sim.peer(1)];
      const opens = { empty: 0 };
      first.start();
      await settle(sim, host(first).request("key", "get", text(""), { timeoutMs: 100 }));
      second.start();
      host(second, opens);
      void second.peer.ready().then(() => sim.after(agoMs, () => void first.peer.leave()));
      await sim.runForAsync(1_000);
      expect([second.peer.stats().shardsOpen, opens.empty]).toEqual([8, 0]);
    },
  );
});

test.each([0, 2])(
  "a peer that joins through a legacy seed opens shards empty only if no other member has their state (other non-legacy members: %i)",
  async (natives) => {
    const seedsOf = (index: number) => (index > natives ? [] : [natives + 1]);
    const sim = new Simulator({
      seed: 1,
      peers: natives + 1,
      originals: 1,
      seedsOf,
      start: "stopped",
    });
    for (const process of sim.processes.slice(1).reverse()) process.start();
    const opens = { empty: 0 };
    for (const peer of sim.running) host(peer, opens);
    await sim.runForAsync(10_000);
    opens.empty = 0;
    sim.peer(0).start();
    host(sim.peer(0), opens);
    await sim.runForAsync(3_000);
    expect(sim.peer(0).peer.stats().shardsOpen).toBeGreaterThan(0);
    expect(opens.empty).toBe(natives === 0 ? 8 : 0);
  },
);

describe("a peer whose other seed addresses have no running peer", () => {
  const addresses = [0, 1, 2].map((index) => Simulator.addressOf(index));
  const ips = addresses.map((address) => address.split(":")[0] ?? "");
  const start = (seeds: string[], listed = ips) => {
    const dns = { "pods.test": listed };
    const sim = new Simulator({
      seed: 1,
      peers: 3,
      start: "stopped",
      dns,
      options: { dataDir: "data" },
      seedNamesOf: () => seeds,
    });
    sim.peer(0).start();
    return sim;
  };
  const stageAfter = (sim: Simulator, durationMs: number) => {
    sim.runFor(durationMs);
    return sim.peer(0).peer.health().stage;
  };

  test("a peer starts alone after 10 s if its seed DNS name includes its own address and all the other addresses refuse connections", () => {
    const sim = start([NAME]);
    expect([stageAfter(sim, 9_900), stageAfter(sim, 5_500)]).toEqual(["seeking", "alone"]);
  });

  test("a peer does not start a cluster alone when its seeds refuse connections, if they are static addresses or a DNS name that omits the peer", () => {
    expect(stageAfter(start(addresses), 60_000)).toBe("seeking");
    expect(stageAfter(start([NAME], ips.slice(1)), 60_000)).toBe("seeking");
  });

  test("a peer does not start alone if one address of its seed DNS name drops packets instead of refusing connections", () => {
    const sim = start([NAME]);
    sim.partition([sim.peer(0)], [sim.peer(1)]);
    expect(stageAfter(sim, 60_000)).toBe("seeking");
  });

  test("a peer whose data directory lists earlier members does not start a cluster alone when its seeds refuse connections", () => {
    const sim = start([NAME]);
    sim.peer(1).start();
    sim.runFor(5_000);
    for (const peer of sim.running) sim.crash(peer);
    sim.restart(sim.peer(0));
    expect(stageAfter(sim, 60_000)).toBe("seeking");
  });
});
