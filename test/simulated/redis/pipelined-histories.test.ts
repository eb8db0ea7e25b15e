// Checks that the history of lasting connections, which pipeline their commands and repeat their reads, is linearizable
// and keeps each connection's order. REDIS_RUNS sets the number of runs.

import { expect, test } from "vitest";
import { seededRandom } from "../../support/seeded-random.js";
import { findDeadEnd } from "../../verification/checkers/linearizability.js";
import { range, startAgents } from "./agents.js";

const KEYS = ["a", "b", "c"];
const NIL = "_$";
const COPY = "return redis.call('SET', KEYS[2], redis.call('GET', KEYS[1]) or ARGV[1])";
/** Two of these fill the replies of a batch, so that the primary runs only a prefix. */
const LARGE = "x".repeat(600_000);

const shown = (value) => (value === undefined ? NIL : `$${value}`);

/** Each call is a command, and a model that gives its reply and the next state. A state has the keys' values. */
function readsOf(key, other) {
  const get = [`GET ${key}`, (state) => [shown(state[key]), state]];
  return [
    ...range(6).map(() => get),
    [`EXISTS ${key}`, (state) => [`:${Number(key in state)}`, state]],
    ["LRANGE list -1 -1", (state) => [state.list ? `*,$${state.list}` : "*", state]],
    [`MGET ${key} ${other}`, (state) => [`*,${shown(state[key])},${shown(state[other])}`, state]],
  ];
}

function writesOf(key, other, unique) {
  const set = [`SET ${key} ${unique} EX 3600`, (state) => ["+OK", { ...state, [key]: unique }]];
  return [
    set,
    set,
    set,
    [`DEL ${key}`, ({ [key]: old, ...rest }) => [`:${Number(old !== undefined)}`, rest]],
    [`EXPIRE ${key} ${3_600 + unique}`, (state) => [`:${Number(key in state)}`, state]],
    [`RPUSH list ${unique}`, (state) => [undefined, { ...state, list: unique }]],
    [
      ["EVAL", COPY, 2, key, other, unique],
      (state) => ["+OK", { ...state, [other]: state[key] ?? unique }],
    ],
    [["FLUSHDB"], () => ["+OK", {}]],
    // It writes no key of the model, so the reads behind it can be answered by the agent.
    ...range(4).map(() => ["INCR counter", (state) => [undefined, state]]),
    [["EVAL", "return {ARGV[1], ARGV[1]}", 0, LARGE], (state) => [undefined, state]],
  ];
}

/** Returns the states that eviction can leave. */
function subsetsOf(state) {
  return Object.entries(state).reduce(
    (subsets, [key, value]) => subsets.flatMap((each) => [each, { ...each, [key]: value }]),
    [{}],
  );
}

const sorted = (state) => Object.fromEntries(Object.entries(state).sort());

async function randomRun(seed) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const evicts = seed % 3 === 2;
  const store = evicts ? { whenFull: "evict", maxBytes: 200_000 } : {};
  // A fourth agent holds no keys, so a new primary does not wait for its confirmation.
  const optionsAt = (index) => ({ store: { ...store, hold: index < 3 } });
  const { sim, run, connect, restart, primary } = await startAgents(3 + (seed % 2), {
    seed,
    optionsAt,
  });
  const serving = new Set(sim.peers);
  /** Two connections for each member. */
  const connections = new Map();
  const history = [];
  let clock = 0;
  const connectionAt = (member) => {
    const known = (connections.get(member) ?? []).filter(({ isClosed }) => !isClosed);
    connections.set(member, known.length < 2 ? [...known, connect(member)] : known);
    return pick(connections.get(member));
  };
  const send = (caller, writeShare) => {
    clock += 1;
    const key = pick(KEYS);
    const other = pick(KEYS.filter((each) => each !== key));
    const isWrite = random() < writeShare;
    const [command, model] = pick(isWrite ? writesOf(key, other, clock) : readsOf(key, other));
    const call = { start: clock, end: Infinity, isOptional: true, isWrite, caller, command };
    call.step = (before) =>
      (evicts ? subsetsOf(before) : [before]).flatMap((state) => {
        const [reply = call.reply, next] = model(state);
        return call.isOptional || reply === call.reply ? [sorted(next)] : [];
      });
    history.push(call);
    const replies = caller.call(command);
    call.isCached = caller.unansweredCount === 0;
    void replies.then(([reply]) => {
      clock += 1;
      if (reply[0] === "-") return;
      Object.assign(call, { end: clock, isOptional: false, reply: String(reply).slice(0, 99) });
    });
  };
  /** Sends bursts of commands, of which the last are still running when the function returns. */
  const traffic = async (durationMs) => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 200) {
      await sim.runForAsync(200);
      const writeShare = pick([0, 0, 0, 0.1, 0.4]);
      const callers = range(2).map(() => connectionAt(pick([...serving])));
      if (evicts && random() < 0.1)
        void callers[0].call(...range(3).map((index) => ["SET", index, LARGE.slice(-90_000)]));
      for (const _ of range(8)) {
        const caller = pick(callers);
        if (caller.unansweredCount < 5) send(caller, writeShare);
        await sim.runForAsync(random() ** 3 * 2);
      }
    }
  };
  /** Each returns what ends it. */
  const stopping = (fault) => (member) => {
    serving.delete(member);
    sim[fault](member);
    return async () => {
      await sim.runForAsync(10_000);
      connections.delete(member);
      await run(restart(member, optionsAt(sim.peers.indexOf(member))));
    };
  };
  const freezing = (begin, end) => (member) => {
    serving.delete(member);
    sim[begin](member);
    return () => sim[end](member);
  };
  const others = (member) => sim.peers.filter((each) => each !== member);
  const healing = (begin) => (member) => {
    begin(member);
    return () => sim.heal();
  };
  const incidents = [
    ...["crash", "leave", "killHost"].map(stopping),
    freezing("pause", "resume"),
    freezing("sleep", "wake"),
    healing((member) => sim.partition([member], others(member))),
    healing((member) => sim.cut([member], [pick(others(member))])),
    healing((member) => sim.resetConnections(member)),
    healing((member) => sim.jumpClock(member, pick([-5_000, 100, 5_000]))),
    healing((member) => sim.driftClock(member, pick([0.97, 1.03]))),
  ];
  for (const begin of incidents.toSorted(() => random() - 0.5).slice(0, 5)) {
    await traffic(3_000);
    const member = random() < 0.6 ? primary() : pick(sim.peers);
    const end = begin(member);
    await traffic(pick([200, 1_000, 5_000]));
    await end();
    serving.add(member);
    // A member that wakes gets commands before it has heard anything.
    for (const _ of range(3)) send(connectionAt(member), 0);
    await traffic(1_000);
    await sim.runForAsync(15_000);
  }
  return history.filter(({ isOptional, isWrite }) => isWrite || !isOptional);
}

test.each(range(Number(process.env["REDIS_RUNS"] ?? 12)))(
  "pipelined commands and repeated reads are linearizable through failovers, pauses, splits, wrong clocks, evictions and flushes (seed %i)",
  { tags: "slow" },
  async (seed) => {
    const history = await randomRun(seed);
    const stuck = findDeadEnd({}, history)?.stuck;
    expect(stuck?.map(({ command, reply, start }) => [start, command, reply])).toBeUndefined();
    expect(history.filter(({ isCached }) => isCached).length).toBeGreaterThan(history.length / 20);
    expect(history.filter(({ isOptional }) => isOptional).length).toBeLessThan(history.length / 20);
  },
);
