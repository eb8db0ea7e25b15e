// Tests which member runs a scheduled job that its owner does not claim.

import { runCoordinator } from "gossip/cron";
import { shutDown } from "gossip/http";
import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const FIRST = "report:2030-01-01T03:00:00.000Z";
const SECOND = "report:2030-01-01T03:01:00.000Z";
const THIRD = "report:2030-01-01T03:02:00.000Z";

/**
 * Starts the members, and returns them in the job's ownership order. `due` makes a run fall due at the given places in
 * that line, and returns what each has decided within a second.
 */
function start(options = {}, peers = 4) {
  const sim = new Simulator({ seed: 1, peers, start: "converged", options });
  // A cluster that has just begun waits for older members before it agrees on its voters.
  sim.runFor(2_000);
  const owners = sim.peer(0).peer.owners("report", { count: peers });
  const line = owners.map(({ address }) => sim.peers.find((each) => each.address === address));
  const due = async (key, places, where) => {
    const decisions = places.map((place) =>
      runCoordinator(line[place].peer, { where }).shouldRun(key),
    );
    await sim.runForAsync(999);
    return Promise.all(decisions.map((decision) => Promise.race([decision, "undecided"])));
  };
  return { sim, line, due };
}

test("the next member in line stands in until the owner has scheduled the job", async () => {
  const { due } = start();
  expect(await due(FIRST, [1, 2, 3])).toEqual([true, false, false]);
  expect(await due(SECOND, [0, 1, 2, 3])).toEqual([true, false, false, false]);
});

test("the third member in line stands in for two members that have a coordinator but no schedule", async () => {
  const { line, due } = start();
  for (const { peer } of line) runCoordinator(peer);
  expect(await due(FIRST, [2, 3])).toEqual([true, false]);
});

test("no member stands in for a key without a due time, or from outside `where`", async () => {
  const { line, due } = start();
  expect(await due("report", [1])).toEqual([false]);
  expect(await due(FIRST, [1], ({ address }) => address !== line[1].address)).toEqual([false]);
});

test("an owner that has run the job may omit a run, until it restarts", async () => {
  const { sim, line, due } = start();
  await due(FIRST, [0, 1, 2]);
  expect(await due(SECOND, [1, 2])).toEqual([false, false]);
  sim.crash(line[0]);
  sim.restart(line[0], { seeds: [line[1].address] });
  await sim.runForAsync(3_000);
  expect(line[1].peer.owner("report").address).toBe(line[0].address);
  expect(await due(SECOND, [1, 2])).toEqual([true, false]);
});

test("an owner with a late clock does not repeat a run, even if both stand-ins have begun to shut down", async () => {
  const { sim, line, due } = start();
  expect(await due(FIRST, [1, 2, 3])).toContain(true);
  for (const place of [1, 2]) void line[place].peer.cordon();
  await sim.runForAsync(500);
  expect(await due(FIRST, [0])).toEqual([false]);
});

test("stand-ins give up on a paused owner, which runs the job when it resumes", async () => {
  const { sim, line, due } = start();
  for (const { peer } of line) runCoordinator(peer);
  await sim.runForAsync(100);
  sim.pause(line[0]);
  expect(await due(FIRST, [1, 2])).toEqual([false, false]);
  sim.resume(line[0]);
  await sim.runForAsync(100);
  expect(await due(FIRST, [0])).toEqual([true]);
});

test("no member stands in for an owner whose claims fail at maxRequests", async () => {
  const { line, due } = start({ limits: { maxRequests: 8 } });
  const [{ peer }, , , other] = line;
  other.peer.handle("hang", {}, () => new Promise(() => {}));
  for (let count = 0; count < 8; count += 1) peer.request(other.address, "hang").catch(() => {});
  expect(await due(FIRST, [0, 1], ({ address }) => address !== other.address)).toEqual([
    true,
    false,
  ]);
});

test("a stand-in that stops during its wait does not run the job", async () => {
  const { sim, line, due } = start();
  sim.after(100, () => void line[1].peer.stop());
  expect(await due(FIRST, [1])).toEqual([false]);
});

test("no second member stands in for a run that the first stand-in omits", async () => {
  const { due } = start();
  expect(await due(FIRST, [1, 2])).toEqual([true, false]);
  expect(await due(SECOND, [2])).toEqual([false]);
  expect(await due(SECOND, [1])).toEqual([true]);
});

test("a member that missed the owner's last run does not stand in for a run that the owner omits", async () => {
  const { due } = start();
  expect(await due(FIRST, [0, 2])).toEqual([true, false]);
  expect(await due(SECOND, [1, 2])).toEqual([false, false]);
});

test("the other stand-in takes a run if the job's latest runner begins to shut down while it waits", async () => {
  const { sim, line, due } = start();
  expect(await due(FIRST, [1, 2])).toEqual([true, false]);
  sim.after(100, () => void shutDown(line[1].peer, { servers: [] }));
  expect(await due(SECOND, [1, 2])).toEqual([false, true]);
});

/** Like `start`, with members that got their coordinators a while ago. `replaceOwner` restarts the owner in that state. */
async function startSettled() {
  const { sim, line, due } = start();
  const settle = () => {
    for (const { peer } of line) runCoordinator(peer);
    return sim.runForAsync(6_000);
  };
  const replaceOwner = () => {
    sim.crash(line[0]);
    sim.restart(line[0], { seeds: [line[1].address] });
    return settle();
  };
  await settle();
  return { sim, line, due, replaceOwner };
}

/** Makes the daily run fall due at the given places, a minute apart. Returns the places that ran it. */
async function dueInTurn(due, day, places) {
  const runners = [];
  for (const [minute, place] of places.entries()) {
    const [runs] = await due(`report:2030-01-0${day}T03:0${minute}:00.000Z`, [place]);
    if (runs) runners.push(place);
  }
  return runners;
}

test("a job whose due time differs between members runs once a day, also after a deploy", async () => {
  const { due, replaceOwner } = await startSettled();
  expect(await dueInTurn(due, 1, [1, 2, 0, 3])).toEqual([1]);
  expect(await dueInTurn(due, 2, [1, 2, 0, 3])).toEqual([0]);
  await replaceOwner();
  expect(await dueInTurn(due, 3, [3, 2, 0, 1])).toEqual([3]);
});

test.each([1, 3])(
  "the only member that schedules a job runs it every time, from position %i in ownership order",
  async (place) => {
    const { due, replaceOwner } = await startSettled();
    expect(await due(FIRST, [place])).toEqual([true]);
    expect(await due(SECOND, [place])).toEqual([true]);
    await replaceOwner();
    expect(await due(THIRD, [place])).toEqual([true]);
  },
);

test.each([
  ["no other member has", 0],
  ["all members have", 12],
])(
  "a job that only the last two members in ownership order schedule runs once if %s a coordinator",
  async (_, count) => {
    const { line, due } = start({}, 12);
    for (const { peer } of line.slice(0, count)) runCoordinator(peer);
    const decisions = await due(FIRST, [10, 11]);
    expect(decisions.toSorted()).toEqual([false, true]);
    const runner = 10 + decisions.indexOf(true);
    expect(await dueInTurn(due, 2, [10, 11])).toEqual([runner]);
    expect(await dueInTurn(due, 3, [11, 10])).toEqual([runner]);
  },
);

test("a stand-in runs a job with a very long name, and the owner does not repeat the run", async () => {
  const { sim } = await startSettled();
  const job = "x".repeat(2_000);
  const [owner, standIn] = sim.peer(0).peer.owners(job, { count: 2 });
  const decisions = [];
  for (const { address } of [standIn, owner]) {
    const { peer } = sim.peers.find((each) => each.address === address);
    decisions.push(runCoordinator(peer).shouldRun(FIRST.replace("report", job)));
    await sim.runForAsync(999);
  }
  expect(await Promise.all(decisions)).toEqual([true, false]);
});

test("the owner runs the job if the stand-in that ran it last shuts down", async () => {
  const { sim, line, due } = await startSettled();
  expect(await due(FIRST, [1])).toEqual([true]);
  sim.after(100, () => void shutDown(line[1].peer, { servers: [] }));
  expect(await due(SECOND, [0, 1])).toEqual([true, false]);
});

test("an owner whose due time is later than its stand-ins' skips the run that they made, and runs the job from the next day on", async () => {
  const { due } = await startSettled();
  expect(await due(FIRST, [1, 2])).toEqual([true, false]);
  expect(await due(SECOND, [0])).toEqual([false]);
  expect(await due(FIRST.replace("-01T", "-02T"), [1, 2])).toEqual([false, false]);
  expect(await due(SECOND.replace("-01T", "-02T"), [0])).toEqual([true]);
});

test("no run is skipped if the owner adds a job, with the same schedule, after a stand-in has run it", async () => {
  const { due } = await startSettled();
  expect(await due(FIRST, [1, 2])).toEqual([true, false]);
  expect(await due(SECOND, [0, 1, 2])).toEqual([false, true, false]);
  expect(await due(THIRD, [0, 1, 2])).toEqual([true, false, false]);
});

test.each([
  ["skips a run that is due", 13, false],
  ["makes a run that is due", 23, true],
])("an owner %s %i hours after the stand-ins have run its daily job", async (_, hours, runs) => {
  const { sim, line, due } = await startSettled();
  expect(await due(FIRST, [1, 2])).toEqual([true, false]);
  for (const member of line) sim.jumpClock(member, hours * 3_600_000);
  expect(await due(SECOND, [0])).toEqual([runs]);
});
