// Tests maps with expiring keys on machines whose clocks jump or stop.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { HOUR_MS } from "./support/durations.js";

const sessions = ({ peer }) => peer.map("sessions", { expireAfterMs: 60_000 });
const set = (process, key, byte = 1) => sessions(process).set(key, Uint8Array.of(byte));
const keysIn = (sim) => sim.running.map((process) => sessions(process).keys().join());

function cluster(peers, options = {}) {
  const sim = new Simulator({ seed: 1, peers, start: "converged", options });
  sim.runFor(1_000);
  set(sim.peer(0), "old");
  sim.runFor(1_000);
  return sim;
}

test.each([
  ["one of three clocks jumps a day ahead", 3, 1, 24 * HOUR_MS],
  ["one of three clocks jumps an hour back", 3, 1, -HOUR_MS],
  ["all clocks jump an hour ahead", 3, 3, HOUR_MS],
  ["the clock of the only peer jumps an hour ahead", 1, 1, HOUR_MS],
])("the keys of a map with expireAfterMs expire on time after %s", (_, peers, jumping, byMs) => {
  const sim = cluster(peers);
  for (const process of sim.peers.slice(0, jumping)) sim.jumpClock(process, byMs);
  sim.runFor(20_000);
  set(sim.peer(0), "new");
  if (peers > 1) sim.restart(sim.peer(1));
  sim.runFor(37_000);
  expect(keysIn(sim)).toEqual(Array(peers).fill("new,old"));
  sim.runFor(4_000);
  expect(keysIn(sim)).toEqual(Array(peers).fill("new"));
});

test("an isolated member expires its map keys after a forward clock jump, but gets them back when the network split heals", () => {
  const sim = cluster(3);
  sim.partition([sim.peer(0)], sim.peers.slice(1));
  sim.jumpClock(sim.peer(0), HOUR_MS);
  sim.runFor(15_000);
  expect(keysIn(sim)).toEqual(["", "old", "old"]);
  sim.heal();
  sim.runFor(30_000);
  expect(keysIn(sim)).toEqual(["old", "old", "old"]);
});

test.each([
  ["kept running during the sleep", 0],
  ["also stopped during the sleep", -400_000],
])(
  "a member that wakes from a machine sleep revives no expired map key and loses no new write (its wall clock %s)",
  (_, byMs) => {
    const sim = cluster(3);
    sim.sleep(sim.peer(0));
    sim.runFor(400_000);
    sim.jumpClock(sim.peer(0), byMs);
    sim.wake(sim.peer(0));
    set(sim.peer(0), "new");
    sim.runFor(30_000);
    expect(keysIn(sim)).toEqual(["new", "new", "new"]);
  },
);

test("a map write that reaches a paused member late still expires there at the original time", () => {
  const sim = cluster(2);
  sim.pause(sim.peer(1));
  set(sim.peer(0), "new");
  sim.runFor(20_000);
  sim.resume(sim.peer(1));
  sim.runFor(42_000);
  expect(keysIn(sim)).toEqual(["", ""]);
});

test("a map write replaces a future-dated entry at another member, even if that entry has already expired at the writer", () => {
  const sim = cluster(2);
  sim.jumpClock(sim.peer(0), HOUR_MS);
  set(sim.peer(0), "k");
  sim.jumpClock(sim.peer(0), -HOUR_MS);
  sim.driftClock(sim.peer(1), 0.99);
  while (sessions(sim.peer(0)).has("k")) sim.runFor(100);
  set(sim.peer(0), "k", 2);
  sim.runFor(5_000);
  expect(sessions(sim.peer(1)).get("k")).toEqual(Uint8Array.of(2));
});

test("a joining member receives the unexpired map keys of a lone peer whose clock has just jumped ahead", () => {
  const sim = new Simulator({ seed: 1, peers: 2, start: "converged" });
  sim.crash(sim.peer(1));
  sim.runFor(1_000);
  set(sim.peer(0), "old");
  sim.runFor(1_000);
  for (const process of sim.peers) sim.jumpClock(process, HOUR_MS);
  sim.restart(sim.peer(1));
  sim.runFor(20_000);
  expect(keysIn(sim)).toEqual(["old", "old"]);
});

test("a member warns of an expiring write from a clock that is behind, but not of an old write after a sleep", () => {
  const warnings = [];
  const warn = ({ map }, message) => map && warnings.push(message);
  const sim = cluster(2, { logger: { debug() {}, info() {}, warn, error() {} } });
  sim.peer(0).peer.map("lasting", { expireAfterMs: HOUR_MS }).set("k", Uint8Array.of(1));
  sim.runFor(1_000);
  for (const each of sim.peers) sim.sleep(each);
  sim.runFor(600_000);
  for (const each of sim.peers) sim.wake(each);
  sim.runFor(40_000);
  sim.restart(sim.peer(1));
  sim.runFor(5_000);
  expect(warnings).toEqual([]);
  sim.jumpClock(sim.peer(0), -HOUR_MS);
  set(sim.peer(0), "new");
  sim.runFor(1_000);
  expect(warnings).toContainEqual(expect.stringMatching(/ 3600 s behind/));
});
