// Checks that the history of all transactions over the whole keyspace is linearizable. REDIS_RUNS sets the number of runs.

import { expect, test } from "vitest";
import { seededRandom } from "../../support/seeded-random.js";
import { findDeadEnd } from "../../verification/checkers/linearizability.js";
import { range, startAgents } from "./agents.js";

const KEYS = ["a", "b", "c"];
/** It makes an item so long that a list of a few needs several pages, and a batch several frames. */
const PADDING = ".".repeat(25_000);
const MOVE =
  "return {redis.call('DECRBY', KEYS[1], ARGV[1]), redis.call('INCRBY', KEYS[2], ARGV[1])}";
const START = { a: 0, b: 0, c: 0, jobs: [], entries: 0, unread: 0 };

const moved = (state, from, to, amount) => ({
  ...state,
  [from]: state[from] - amount,
  [to]: state[to] + amount,
});
const snapshotOf = (state) =>
  `*,*,${KEYS.map((key) => `$${state[key]}`)},:${state.jobs.length},:${state.entries}`;

/** For each kind of call: its commands, and a model that gives the last reply and the next state. */
function callsOf(from, to, unique) {
  const transfer = (state) => {
    const next = moved(state, from, to, unique);
    return [`*,:${next[from]},:${next[to]}`, next];
  };
  const pop = (state) => {
    const [job, ...jobs] = state.jobs;
    return job === undefined ? ["_*", state] : [`*,$jobs,$${job}`, { ...state, jobs }];
  };
  const watched = (state, replies) => {
    if (replies?.at(-1) === "_*") return ["_*", state];
    return replies && replies[1] !== `$${state[from]}` ? [] : transfer(state);
  };
  const push = (state) => {
    const jobs = [...state.jobs, unique, -unique];
    return [`*,:${jobs.length - 1},:${jobs.length}`, { ...state, jobs }];
  };
  const append = ({ entries, unread, ...rest }) => [
    `$1-${entries + 1}`,
    { ...rest, entries: entries + 1, unread: unread + 1 },
  ];
  const consume = (state) => {
    if (state.unread === 0) return ["_*", state];
    return [
      `*,*,$log,*,*,$1-${state.entries - state.unread + 1},*,$f,$v`,
      { ...state, unread: state.unread - 1 },
    ];
  };
  const transaction = ["MULTI", `DECRBY ${from} ${unique}`, `INCRBY ${to} ${unique}`, "EXEC"];
  return [
    [transaction, transfer],
    [[["EVAL", MOVE, 2, from, to, unique]], transfer],
    [[`WATCH ${from}`, `GET ${from}`, ...transaction], watched],
    [
      ["MULTI", `MGET ${KEYS.join(" ")}`, "LLEN jobs", "XLEN log", "EXEC"],
      (state) => [snapshotOf(state), state],
    ],
    [
      [
        "MULTI",
        `RPUSH jobs ${unique}${PADDING}`,
        `RPUSH jobs ${-unique}${PADDING.repeat(3)}`,
        "EXEC",
      ],
      push,
    ],
    [["BLPOP jobs 0.3"], pop],
    [["BLPOP jobs 0.3"], pop],
    [["XADD log 1-* f v"], append],
    [["XREADGROUP GROUP g c COUNT 1 BLOCK 300 STREAMS log >"], consume],
  ];
}

async function randomRun(seed) {
  const random = seededRandom(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const { sim, run, connect, restart, primary } = await startAgents(3, { seed });
  await run(
    connect().call("MSET a 0 b 0 c 0", "XGROUP CREATE log g 1-0 MKSTREAM", "XSETID log 1-0"),
  );
  const serving = new Set(sim.peers);
  const history = [];
  let clock = 0;
  const send = () => {
    clock += 1;
    const from = pick(KEYS);
    const [commands, model] = pick(callsOf(from, pick(KEYS.filter((key) => key !== from)), clock));
    const call = {
      start: clock,
      end: Infinity,
      isOptional: true,
      replies: undefined,
      last: undefined,
    };
    call.step = (state) => {
      const [reply, next] = model(state, call.replies);
      return next && (call.isOptional || reply === call.last) ? [next] : [];
    };
    history.push(call);
    void connect(pick([...serving]))
      .call(...commands)
      .then((replies) => {
        clock += 1;
        if (replies.some((reply) => reply[0] === "-")) return;
        const last = String(replies.at(-1)).replace(/\.+$/, "");
        Object.assign(call, { end: clock, isOptional: false, replies, last });
      });
  };
  /** Sends bursts of calls, which are still running when the function returns. */
  const traffic = async (durationMs) => {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= 1_000) {
      await sim.runForAsync(1_000);
      for (const _ of range(4)) send();
      await sim.runForAsync(random() * 4);
    }
  };
  for (const incident of ["crash", "pause", "leave", "killHost", "split"].toSorted(
    () => random() - 0.5,
  )) {
    await traffic(2_000);
    const member = random() < 0.6 ? primary() : pick(sim.peers);
    serving.delete(member);
    if (incident === "split") sim.partition([member], [...serving]);
    else sim[incident](member);
    await traffic(1_000 + random() * 4_000);
    if (incident === "pause") sim.resume(member);
    else if (incident === "split") sim.heal();
    else {
      await sim.runForAsync(10_000);
      await run(restart(member));
    }
    serving.add(member);
    await traffic(2_000);
    await sim.runForAsync(15_000);
  }
  return history;
}

test.each(range(Number(process.env["REDIS_RUNS"] ?? 10)))(
  "transactions, scripts and blocking commands over all keys are linearizable through crashes, a pause, a deploy and a split (seed %i)",
  { tags: "slow" },
  async (seed) => {
    const history = await randomRun(seed);
    expect(findDeadEnd(START, history)?.stuck).toBeUndefined();
    expect(history.filter(({ isOptional }) => isOptional).length).toBeLessThan(history.length / 10);
  },
);
