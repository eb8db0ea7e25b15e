// Tests that only the larger side of a split goes on: for stores, shards, singletons and scheduled jobs.

import { describe, expect, test } from "vitest";
import { runCoordinator } from "../../../src/adapters/cron.js";
import { readinessOf } from "../../../src/adapters/http.js";
import { CAPABILITIES } from "../../../src/base/core/capabilities.js";
import { Simulator } from "../../../src/simulator/index.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { testEach } from "../../support/test-sets.js";
import { cluster, range } from "../store/cluster.js";
import { settle } from "../support/settle.js";

const KEYS = range(32).map((index) => `key-${index}`);
const FAILED = "failed";

/** Starts a store in which each key has the value 1. `each` makes one call for every key at one member. */
async function filled(count, options = {}) {
  const started = await cluster(count, { timeoutMs: 5_000, ...options });
  // List the oldest member first. All have started together, so it is the one with the highest address.
  const peers = started.sim.peers.toReversed();
  const world = { ...started, peers, stores: started.stores.toReversed() };
  const each = (index, call) =>
    world.run(Promise.all(KEYS.map((key) => call(world.stores[index], key).catch(() => FAILED))));
  await each(0, (store, key) => store.set(key, 1));
  await world.sim.runForAsync(15_000);
  const values = async (index) => [...new Set(await each(index, (store, key) => store.get(key)))];
  const splitOff = (count) => world.sim.partition(peers.slice(0, count), peers.slice(count));
  return { ...world, each, values, splitOff };
}

/** The youngest of three members is paused while the oldest crashes, and resumes cut off from the survivor. */
async function missCrash(sim) {
  const [youngest, survivor, oldest] = sim.peers;
  sim.pause(youngest);
  await sim.runForAsync(8_000);
  sim.crash(oldest);
  await sim.runForAsync(4_000);
  sim.partition([youngest], [survivor]);
  sim.resume(youngest);
  await sim.runForAsync(90_000);
}

describe("a store", () => {
  testEach({
    quick: [
      [1, 1],
      [1, 2],
    ],
    slow: [
      [2, 2],
      [2, 3],
      [1, 4],
      [5, 7],
    ],
  })(
    "in a split of %i from %i holders, no read is stale and no acknowledged write is lost",
    async (smaller, larger) => {
      const { sim, stores, run, splitOff, errors } = await filled(smaller + larger);
      const acknowledged = new Map(KEYS.map((key) => [key, 1]));
      const [stale, served] = [[], new Set()];
      let isOver = false;
      const work = async (store, key) => {
        for (let turn = 0; !isOver; turn += 1) {
          const least = acknowledged.get(key);
          const call =
            turn % 4 === 3 ? store.increment(key).then(({ value }) => value) : store.get(key);
          const value = await call.catch(() => FAILED);
          if (value !== FAILED) {
            const isWrong = turn % 4 === 3 ? value <= least : !(value >= least);
            if (isWrong) stale.push(`${key} gave ${value} after ${least} at ${sim.nowMs}`);
            acknowledged.set(key, Math.max(value, acknowledged.get(key)));
            served.add(store);
          }
          await new Promise((resolve) => sim.after(200, resolve));
        }
      };
      const sides = [stores[0], stores.at(-1)];
      const load = Promise.all(KEYS.flatMap((key) => sides.map((store) => work(store, key))));
      await sim.runForAsync(1_000);
      splitOff(smaller);
      await sim.runForAsync(15_000);
      served.clear();
      await sim.runForAsync(2_000);
      expect(sides.map((store) => served.has(store))).toEqual([false, true]);
      sim.heal();
      await sim.runForAsync(8_000);
      isOver = true;
      await run(load);
      const values = await run(Promise.all(KEYS.map((key) => stores[0].get(key))));
      expect(KEYS.filter((key, index) => !(values[index] >= acknowledged.get(key)))).toEqual([]);
      expect([stale, errors]).toEqual([[], []]);
    },
  );

  test("the smaller side acknowledges no write while it still lists a holder of the larger side", async () => {
    const network = { latency: { oneWayMs: 20, jitterMs: 20 } };
    const sim = new Simulator({ seed: 701, peers: 5, start: "stopped", network });
    const stores = [];
    for (const member of sim.peers) {
      sim.restart(member, { seeds: [sim.peer(0).address] });
      stores.push(member.peer.store("c", { onError() {} }));
      await settle(sim, stores.at(-1).ready());
    }
    const results = [];
    let isOver = false;
    const work = async (store, key) => {
      while (!isOver) {
        const result = await store.increment(key).catch(() => undefined);
        if (result !== undefined) results.push(`${key}: ${result.value}`);
        await new Promise((resolve) => sim.after(100, resolve));
      }
    };
    for (const key of KEYS) for (const index of [0, 4]) void work(stores[index], key);
    await sim.runForAsync(700);
    sim.partition(sim.peers.slice(0, 2), sim.peers.slice(2));
    await sim.runForAsync(6_000);
    isOver = true;
    expect(results.filter((each, index) => results.indexOf(each) < index)).toEqual([]);
  });

  test("after two of five hosts vanish, two holders do not take over the shards of a paused third holder", async () => {
    const { sim, peers, values } = await filled(5);
    const takeovers = () =>
      peers.slice(0, 2).map(({ peer }) => peer.storeStats()[0].own.movedShards);
    for (const peer of peers.slice(3)) {
      sim.killHost(peer);
      await sim.runForAsync(10_000);
    }
    const before = takeovers();
    sim.pause(peers[2]);
    await values(0);
    expect(takeovers()).toEqual(before);
  });

  test("an outnumbered holder fails calls at once and is not ready, until its silent holders are forgotten", async () => {
    const { sim, peers, stores, run, values } = await filled(2);
    const [{ peer }, vanished] = peers;
    sim.killHost(vanished);
    await sim.runForAsync(200_000);
    await expect(stores[0].get("key-1")).rejects.toThrow(/1 of 2 holders.*gossip forget/);
    expect(readinessOf(peer)).toMatchObject({ isReady: false, reason: /gossip forget/ });
    peer.forget(vanished.address);
    await sim.runForAsync(1_000);
    expect(await values(0)).toEqual([1]);
    await run(stores[0].set("key-1", 2));
    expect(readinessOf(peer).isReady).toBe(true);
  });

  test("a cut-off member reports itself not ready within seconds, although it still lists the other members", async () => {
    const { sim, peers, stores, run, splitOff } = await filled(5);
    splitOff(1);
    await sim.runForAsync(5_000);
    const { peer } = peers[0];
    expect([peer.members().size, readinessOf(peer).isReady]).toEqual([5, false]);
    await expect(run(stores[0].get("key-1"))).rejects.toThrow("gossip forget");
  });

  test("replacements do not revive the smaller side", async () => {
    const { sim, peers, stores, open, each, values } = await filled(5, { holderCount: 3 });
    const [smaller, larger] = [peers.slice(0, 3), peers.slice(3)];
    sim.partition(smaller, larger);
    await sim.runForAsync(15_000);
    for (const index of [0, 1]) {
      sim.restart(peers[index], { seeds: [peers[2].address] });
      stores[index] = open(peers[index]);
    }
    await sim.runForAsync(15_000);
    expect(await each(4, (store, key) => store.set(key, 2))).not.toContain(FAILED);
    expect(await each(0, (store, key) => store.set(key, 3))).toEqual(KEYS.map(() => FAILED));
    sim.heal();
    await sim.runForAsync(15_000);
    expect(await values(0)).toEqual([2]);
  });

  test("a firewall that rejects new connections does not make the other side look crashed", async () => {
    const { sim, peers, values, splitOff } = await filled(3);
    sim.refuse(peers.slice(0, 1), peers.slice(1));
    sim.refuse(peers.slice(1), peers.slice(0, 1));
    splitOff(1);
    await sim.runForAsync(30_000);
    expect([await values(0), await values(1)]).toEqual([[FAILED], [1]]);
  });

  test("a newcomer on the smaller side learns of the silent holders, and opens no shard empty", async () => {
    const { sim, peers, stores, open, values } = await filled(6, { holderCount: 5 });
    const [old, newcomer] = [peers[5], peers[0]];
    sim.crash(newcomer);
    sim.partition([old, newcomer], peers.slice(1, 5));
    await sim.runForAsync(70_000);
    sim.restart(newcomer, { seeds: [old.address] });
    stores[0] = open(newcomer);
    await sim.runForAsync(10_000);
    expect(await values(0)).toEqual([FAILED]);
  });

  test("a shard whose copies are both on the smaller side stays closed until their members are forgotten", async () => {
    const { sim, peers, values, errors } = await filled(5, { recoveryMs: 10_000 });
    const [{ peer }] = peers;
    sim.partition(peers.slice(0, 3), peers.slice(3));
    await sim.runForAsync(140_000);
    expect([(await values(0)).sort(), errors]).toEqual([[1, FAILED], []]);
    const addresses = peers.slice(3).map(({ address }) => address);
    const [, command] = peer
      .health()
      .warnings.join()
      .match(/gossip forget (.*) --join/);
    expect(command.split(" ").sort()).toEqual(addresses.toSorted());
    for (const address of addresses) peer.forget(address);
    expect((await values(0)).sort()).toEqual([1, undefined]);
    await sim.runForAsync(1_000);
    expect(errors[0].code).toBe("STATE_LOST");
  });

  test.each([
    ["a cache", { whenFull: "evict" }, () => {}],
    ["after acceptOldCopies, a store", {}, (store) => store.acceptOldCopies()],
  ])(
    "%s opens a shard empty at once if both its copies are on the smaller side",
    async (_, options, act) => {
      const { sim, peers, stores, run, values } = await filled(5, options);
      sim.partition(peers.slice(0, 3), peers.slice(3));
      await sim.runForAsync(10_000);
      await run(Promise.try(act, stores[0]));
      expect((await values(0)).sort()).toEqual([1, undefined]);
    },
  );

  test.each([
    ["one crash of two", 2, ["crash"]],
    ["two crashes of three", 3, ["crash", "crash"]],
    ["a scale-down from five to one", 5, ["leave", "leave", "leave", "leave"]],
    ["a vanished host and then a scale-down", 3, ["killHost", 10_000, "leave"]],
    ["vanished hosts minutes apart", 5, ["killHost", 10_000, "killHost", 130_000, "killHost"]],
  ])("after %s, the oldest holder refuses no call", async (_, count, steps) => {
    const { sim, peers, each } = await filled(count);
    for (const step of steps) {
      if (typeof step === "number") await sim.runForAsync(step);
      else sim[step](peers.findLast(({ isRunning, isLeaving }) => isRunning && !isLeaving));
    }
    for (const afterMs of [0, 15_000]) {
      await sim.runForAsync(afterMs);
      expect(await each(0, (store, key) => store.set(key, 2))).not.toContain(FAILED);
    }
  });

  test("most of the first holders begin a store although one of them has vanished at the start", async () => {
    const sim = new Simulator({ seed: 1, peers: 3 });
    const [store] = sim.peers.map(({ peer }) => peer.store("s"));
    await sim.runForAsync(500);
    sim.killHost(sim.peer(2));
    await sim.runForAsync(15_000);
    await settle(sim, store.set("key", 1));
  });

  test('with whenSplit: "continue", both sides go on', async () => {
    const { sim, each, splitOff } = await filled(3, { peerOptions: { whenSplit: "continue" } });
    splitOff(1);
    await sim.runForAsync(15_000);
    for (const index of [0, 2])
      expect(await each(index, (store, key) => store.set(key, 2))).not.toContain(FAILED);
  });
});

describe.each([
  [1, 1],
  [1, 4],
  [2, 3],
])("in a split of %i from %i members", (smaller, larger) => {
  /** Starts the members of the smaller side first, so that they hold everything when the split begins. */
  async function split(start) {
    const sim = new Simulator({ seed: 1, peers: smaller + larger });
    const [peers, started] = [sim.peers.toReversed(), []];
    for (const { peer } of peers) {
      started.push(start(peer));
      await sim.runForAsync(4_000);
    }
    await sim.runForAsync(10_000);
    sim.partition(peers.slice(0, smaller), peers.slice(smaller));
    await sim.runForAsync(15_000);
    return { sim, started };
  }

  test("a singleton runs only on the larger side, and at one member after the heal", async () => {
    const { sim, started } = await split((peer) => peer.singleton("job", () => {}));
    const runners = () => started.flatMap(({ isRunning }, index) => (isRunning ? index : []));
    expect(runners().map((index) => index >= smaller)).toEqual([true]);
    expect(readinessOf(sim.peers.at(-1).peer).isReady).toBe(true);
    sim.heal();
    await sim.runForAsync(15_000);
    expect(runners()).toHaveLength(1);
  });

  test("shards answer only on the larger side, and everywhere after the heal", async () => {
    const { sim, started } = await split((peer) => {
      const shards = peer.shards("carts", { count: 8, open: () => ({}) });
      shards.handle("ask", {}, () => "answer");
      return shards;
    });
    const ask = async (shards) => {
      const calls = KEYS.map((key) => shards.request(key, "ask").catch(({ message }) => message));
      return [...new Set(await settle(sim, Promise.all(calls)))];
    };
    expect(await ask(started[0])).toEqual([expect.stringContaining("gossip forget")]);
    expect(await ask(started.at(-1))).toEqual(["answer"]);
    sim.heal();
    await sim.runForAsync(15_000);
    expect(await ask(started[0])).toEqual(["answer"]);
  });

  test("a scheduled job runs once, on the larger side", async () => {
    const { sim, started } = await split((peer) => runCoordinator(peer));
    for (const job of ["a", "b", "c", "d"]) {
      const key = `${job}:2026-01-31T03:00:00.000Z`;
      const runs = await settle(sim, Promise.all(started.map((each) => each.shouldRun(key))));
      expect(runs.flatMap((isRun, index) => (isRun ? index >= smaller : []))).toEqual([true]);
    }
  });
});

test("members that restart from their disks on the smaller side do not start a singleton again", async () => {
  const sim = new Simulator({ seed: 1, peers: 5, options: { dataDir: "data" } });
  const start = ({ peer }) => peer.singleton("job", () => {});
  const [smaller, larger] = [sim.peers.slice(0, 2), sim.peers.slice(2)];
  const singletons = sim.peers.map(start);
  await sim.runForAsync(10_000);
  sim.partition(smaller, larger);
  for (const member of smaller) sim.crash(member);
  for (const member of smaller) sim.restart(member, { seeds: [smaller[0].address] });
  const restarted = smaller.map(start);
  await sim.runForAsync(40_000);
  const runnerCountOf = (all) => all.filter(({ isRunning }) => isRunning).length;
  expect([runnerCountOf(restarted), runnerCountOf(singletons.slice(2))]).toEqual([0, 1]);
});

test("a holder that restarts with newcomers beyond a split does not begin the store again", async () => {
  const sim = new Simulator({ seed: 1, peers: 5, start: "stopped" });
  const seeds = sim.peers.slice(2).map(({ address }) => address);
  const start = (member) => {
    sim.restart(member, { seeds });
    return member.peer.store("s");
  };
  sim.peers.slice(2).map(start);
  await sim.runForAsync(5_000);
  sim.partition(sim.peers.slice(0, 3), sim.peers.slice(3));
  const [store] = sim.peers.slice(0, 3).map(start);
  await sim.runForAsync(20_000);
  await expect(settle(sim, store.set("key", 1))).rejects.toThrow("gossip forget");
});

test("a holder that has gone on does not revive the stopped side by restarting there from its disk", async () => {
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped", options: { dataDir: "data" } });
  const [stopped, moving, newcomer] = sim.peers;
  const start = async (member) => {
    sim.restart(member, { seeds: [stopped.address, moving.address] });
    const store = member.peer.store("s");
    await sim.runForAsync(10_000);
    return store;
  };
  const store = await start(stopped);
  await start(moving);
  sim.partition([stopped], [moving, newcomer]);
  await sim.runForAsync(10_000);
  await start(newcomer);
  sim.crash(moving);
  await sim.runForAsync(2_000);
  sim.heal();
  sim.partition([stopped, moving], [newcomer]);
  await start(moving);
  await sim.runForAsync(10_000);
  await expect(settle(sim, store.get("key"))).rejects.toThrow(newcomer.address);
});

test("a member that finds a crash after its pause is no witness, because the others may have gone on", async () => {
  const sim = new Simulator({ seed: 1, peers: 3 });
  const jobs = sim.peers.map(({ peer }) => peer.singleton("job", () => {}));
  await sim.runForAsync(10_000);
  await missCrash(sim);
  expect(jobs.slice(0, 2).map(({ isRunning }) => isRunning)).toEqual([false, true]);
});

test("a crashed holder costs one new list, although its ballot stays until it is declared failed", async () => {
  const { sim } = await cluster(2);
  const { side } = sim.peer(0).peer.runtime.features.stores.members.get("s");
  const { number } = side.list;
  sim.crash(sim.peer(1));
  await sim.runForAsync(15_000);
  expect([side.list.number - number, side.voters]).toEqual([1, [sim.peer(0).address]]);
});

test("a stopped holder warns when it goes on because the other has restarted without a disk", async () => {
  const logger = new RecordingLogger();
  const { sim, open } = await cluster(2, { peerOptions: { logger } });
  const [winner, loser] = sim.peers;
  sim.partition([winner], [loser]);
  await sim.runForAsync(20_000);
  sim.restart(winner, { seeds: [loser.address] });
  open(winner);
  sim.heal();
  await sim.runForAsync(10_000);
  expect(logger.messages.filter((text) => text.includes("only those members had"))).toHaveLength(1);
});

test("a holder that has stopped in a split does not take itself for the last holder after a restart", async () => {
  const { sim, open, run } = await cluster(2, { peerOptions: { dataDir: "data" } });
  const [winner, loser] = sim.peers;
  await run(winner.peer.cordon());
  await sim.runForAsync(5_000);
  sim.partition([winner], [loser]);
  await sim.runForAsync(20_000);
  sim.restart(loser, { seeds: [winner.address] });
  const store = open(loser, { timeoutMs: 1_000 });
  await sim.runForAsync(15_000);
  await expect(run(store.set("key", 1))).rejects.toThrow();
});

test("a new holder of a large store is ready only once it has a vote, because a deploy may then end all old ones", async () => {
  const { sim, open, run } = await cluster(12);
  const newcomers = sim.peers.slice(10);
  await run(Promise.all(newcomers.map(({ peer }) => peer.leave())));
  await sim.runForAsync(10_000);
  for (const newcomer of newcomers) {
    sim.restart(newcomer);
    await run(open(newcomer).ready());
    const { side } = newcomer.peer.runtime.features.stores.members.get("s");
    expect(side.voters).toContain(newcomer.address);
  }
});

test("most disks are no quorum after a crash, because a witness may have gone on alone", async () => {
  const sim = new Simulator({ seed: 1, peers: 3, options: { dataDir: "data" } });
  const start = ({ peer }) => peer.singleton("job", () => {});
  const [witness, ...crashed] = sim.peers;
  const [survivor] = sim.peers.map(start);
  await sim.runForAsync(10_000);
  for (const member of crashed) sim.crash(member);
  await sim.runForAsync(2_000);
  sim.partition([witness], crashed);
  const seeds = sim.peers.map(({ address }) => address);
  for (const member of crashed) sim.restart(member, { seeds });
  const restarted = crashed.map(start);
  await sim.runForAsync(30_000);
  expect([survivor, ...restarted].map(({ isRunning }) => isRunning)).toEqual([true, false, false]);
});

test("a cache waits if the host of its only holder has vanished, because that holder may still serve", async () => {
  const sim = new Simulator({ seed: 1, peers: 3 });
  const write = ({ peer }) => {
    const store = peer.store("s", { whenFull: "evict", onError() {} });
    return settle(sim, store.set("key", 1)).catch(() => FAILED);
  };
  await write(sim.peer(0));
  await sim.runForAsync(1_000);
  sim.killHost(sim.peer(0));
  await sim.runForAsync(20_000);
  expect(await write(sim.peer(1))).toBe(FAILED);
});

describe("of three holders, those of the previous release have a vote", () => {
  /** The last `olderCount` holders publish no ballot, and the others see them without that capability. */
  async function startMixed(olderCount) {
    const optionsOf = (index) => ({ whenSplit: index < 3 - olderCount ? "stop" : "continue" });
    const sim = new Simulator({ seed: 1, peers: 3, start: "stopped", optionsOf });
    const seeds = sim.peers.map(({ address }) => address);
    for (const member of sim.peers) sim.restart(member, { seeds });
    await sim.runForAsync(5_000);
    const older = sim.peers.slice(-olderCount).map(({ address }) => address);
    for (const { peer } of sim.peers.slice(0, -olderCount)) {
      const { membership } = peer.runtime.mesh.context;
      const capabilitiesOf = membership.capabilitiesOf.bind(membership);
      membership.capabilitiesOf = (address) =>
        capabilitiesOf(address) & ~(older.includes(address) ? CAPABILITIES.ballots : 0);
    }
    const stores = sim.peers.map(({ peer }) => peer.store("s"));
    const incrementAt = async (index) => {
      const results = await settle(
        sim,
        Promise.all(KEYS.map((key) => stores[index].increment(key))),
      );
      return [...new Set(results.map(({ value }) => value))];
    };
    await incrementAt(0);
    await sim.runForAsync(5_000);
    return { sim, incrementAt };
  }

  test("so a pause of the youngest stops no store", async () => {
    const { sim, incrementAt } = await startMixed(1);
    sim.pause(sim.peer(0));
    await sim.runForAsync(10_000);
    await incrementAt(1);
    sim.resume(sim.peer(0));
    await sim.runForAsync(5_000);
    expect(await incrementAt(0)).toEqual([3]);
  });

  test.each([
    ["leave", (sim, member) => settle(sim, member.peer.leave())],
    ["crash", (sim, member) => sim.crash(member)],
  ])("until they %s, so the deploy can go on while one is silent", async (_, end) => {
    const { sim, incrementAt } = await startMixed(2);
    sim.pause(sim.peer(2));
    await sim.runForAsync(10_000);
    await end(sim, sim.peer(1));
    await sim.runForAsync(10_000);
    expect(await incrementAt(0)).toEqual([2]);
  });

  test("and their crash counts only at a member that has seen it", async () => {
    const { sim, incrementAt } = await startMixed(1);
    await missCrash(sim);
    expect(await incrementAt(1)).toEqual([2]);
    expect(sim.peer(0).peer.runtime.features.voters.outages).toEqual([
      expect.stringContaining("has stopped here"),
    ]);
  });
});
