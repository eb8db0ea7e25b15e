// Runs Redis commands at simulated agents. REDIS_RUNS sets the number of random runs.

import { expect, test } from "vitest";
import { Client } from "../../src/redis/client.js";
import { encodeReply } from "../../src/redis/core/replies.js";
import { dispatch } from "../../src/redis/dispatch.js";
import { servicesOf } from "../../src/redis/server.js";
import { Simulator } from "../../src/simulator/index.js";
import { findDeadEnd } from "../../src/verification/checkers/linearizability.js";
import { parseReply } from "../support/redis/resp-client.js";
import { ENGINE_PATH } from "../support/redis/servers.js";
import { seededRandom } from "../support/seeded-random.js";
import { cluster, range, SHARDS } from "./store/cluster.js";
import { settle } from "./support/settle.js";

const ADD_SEVEN =
  "local sum = (redis.call('GET', KEYS[1]) or 0) + 7 redis.call('SET', KEYS[1], sum) return sum";

/** Returns a function that opens a connection, which runs commands in turn and resolves with their replies. */
function agentOf(peer, store) {
  const services = servicesOf(peer, store, { enginePath: ENGINE_PATH });
  return () => {
    const client = new Client(services, 1, () => {});
    return async (...commands) => {
      const replies = [];
      for (const words of commands.map((each) => each.split?.(" ") ?? each)) {
        const reply = await dispatch(client, words).run(client, words);
        replies.push(parseReply(encodeReply(reply, 2)).reply);
      }
      return replies;
    };
  };
}

const textOf = ({ value }) => (value === undefined ? "_$" : `$${value}`);
const added = ({ value = 0, expires }, amount) => ({ value: value + amount, expires });
const withExpiry = (state, expires) => (state.value === undefined ? state : { ...state, expires });

/** For each kind of call: its commands, and a model that gives the last reply and the next state. */
const CALLS = (key, unique) => [
  [[`GET ${key}`], (state) => [textOf(state), state]],
  [[`SET ${key} ${unique}`], () => ["+OK", { value: unique }]],
  [[`GETSET ${key} ${unique}`], (state) => [textOf(state), { value: unique }]],
  [[`DEL ${key}`], ({ value }) => [`:${Number(value !== undefined)}`, {}]],
  [[`GETDEL ${key}`], (state) => [textOf(state), {}]],
  [[`INCR ${key}`], (state) => [`:${added(state, 1).value}`, added(state, 1)]],
  [[`INCRBY ${key} 30`], (state) => [`:${added(state, 30).value}`, added(state, 30)]],
  [
    [["EVAL", ADD_SEVEN, "1", key]],
    (state) => [`:${added(state, 7).value}`, { value: added(state, 7).value }],
  ],
  [
    [`EXPIRE ${key} 100000 NX`],
    (state) => [`:${Number(state.value !== undefined && !state.expires)}`, withExpiry(state, true)],
  ],
  [
    [`PERSIST ${key}`],
    (state) => [`:${Number(state.expires === true)}`, withExpiry(state, undefined)],
  ],
  [
    ["MULTI", `INCRBY ${key} 500`, `EXPIRE ${key} 100000`, "EXEC"],
    (state) => [`*,:${added(state, 500).value},:1`, withExpiry(added(state, 500), true)],
  ],
];

/** A transaction under WATCH that takes effect has replaced the value that it read. */
const WATCHED = (key, unique) => [
  [`WATCH ${key}`, `GET ${key}`, "MULTI", `SET ${key} ${unique}`, "EXEC"],
  (state, replies) => {
    if (replies?.[4] === "_*") return ["_*", state];
    return replies && replies[1] !== textOf(state) ? [] : ["*,+OK", { value: unique }];
  },
];

async function randomRun(seed) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const sim = new Simulator({ seed, peers: 4 });
  const agents = new Map();
  const histories = Object.fromEntries(range(6).map((index) => [`key${index}`, []]));
  let clock = 0;
  const open = async (member) => {
    const store = member.peer.runtime.features.stores.open("redis", { onError() {} }, SHARDS);
    await store.ready();
    agents.set(member, agentOf(member.peer, store));
  };
  const send = () => {
    const key = pick(Object.keys(histories));
    clock += 1;
    const unique = 10_000 * clock;
    const [commands, model] = pick([...CALLS(key, unique), WATCHED(key, unique)]);
    const call = { start: clock, end: Infinity, isOptional: true, commands, replies: undefined };
    call.step = (state) => {
      const [reply, next] = model(state, call.replies);
      return next && (call.isOptional || reply === String(call.replies.at(-1))) ? [next] : [];
    };
    histories[key].push(call);
    void pick([...agents.values()])()(...commands).then((replies) => {
      if (replies.some((reply) => reply[0] === "-")) return;
      clock += 1;
      Object.assign(call, { end: clock, isOptional: false, replies });
    });
  };
  /** Sends bursts of calls, which are still running when the function returns. */
  const traffic = async (durationMs) => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 500) {
      await sim.runForAsync(500);
      for (const _ of range(6)) send();
      await sim.runForAsync(random() * 4);
    }
  };
  await settle(sim, Promise.all(sim.peers.map(open)));
  for (const incident of ["crash", "pause", "leave", "killHost"]) {
    await traffic(2_000);
    const member = pick(sim.peers);
    const agent = agents.get(member);
    agents.delete(member);
    sim[incident](member);
    await traffic(1_000 + random() * 4_000);
    if (incident === "pause") {
      sim.resume(member);
      agents.set(member, agent);
    } else {
      await sim.runForAsync(10_000);
      sim.restart(member, { seeds: sim.running.map(({ address }) => address) });
      await settle(sim, open(member));
    }
    await traffic(2_000);
    await sim.runForAsync(15_000);
  }
  return Object.values(histories);
}

test.each(range(Number(process.env["REDIS_RUNS"] ?? 10)))(
  "each key's history is linearizable through a crash, a pause and a deploy, so no command takes effect twice (seed %i)",
  { tags: "slow" },
  async (seed) => {
    const histories = await randomRun(seed);
    for (const calls of histories) expect(findDeadEnd({}, calls)?.stuck).toBeUndefined();
    const calls = histories.flat();
    expect(calls.filter(({ isOptional }) => isOptional).length).toBeLessThan(calls.length / 20);
  },
);

const RENEWAL = ["MULTI", "INCR hits", "EXPIRE hits 60", "EXEC"];

test.each([
  [["EXPIRE hits 1000"], ["INCR hits"]],
  [["INCR hits"], ["INCRBY hits 5000"]],
  [RENEWAL, RENEWAL],
])("%j at a distant agent is not starved by a flood of %j at a holder", async (rare, frequent) => {
  const { sim, stores, run } = await cluster(3, { holderCount: 2, timeoutMs: 1_000 });
  const [first, second, distant] = stores.map((store, index) =>
    agentOf(sim.peer(index).peer, store)(),
  );
  for (const flooding of [first, second]) {
    let isOver = false;
    const flood = (async () => {
      while (!isOver) await flooding(...frequent);
    })();
    await sim.runForAsync(20);
    expect(String(await run(distant(...rare)))).not.toContain("ERR");
    isOver = true;
    await run(flood);
  }
});

test("in a transaction, other keys wait for a script only if it is new or has been refused", async () => {
  const { sim, stores, run } = await cluster(3);
  const connect = agentOf(sim.peer(0).peer, stores[0]);
  const [writer, reader] = [connect(), connect()];
  const script = "redis.call('INCR', KEYS[1]) redis.call('INCR', ARGV[1])";
  const readDuringExec = async (value, scriptKey) => {
    await run(writer("MULTI", `SET session ${value}`, ["EVAL", script, "1", "index", scriptKey]));
    const [, [found]] = await run(Promise.all([writer("EXEC"), reader("GET session")]));
    return found;
  };
  await run(writer("SET session old"));
  expect(await readDuringExec("first", "index")).toBe("$old");
  expect(await readDuringExec("second", "index")).toBe("$second");
  await run(writer(["EVAL", script, "1", "index", "other"]));
  expect(await readDuringExec("third", "other")).toBe("$second");
  expect(await run(reader("GET session"))).toEqual(["$second"]);
});
