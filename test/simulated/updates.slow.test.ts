// Tests how a change to a member's name or metadata spreads, how much traffic it causes, and how a peer that missed a
// change catches up.

import { expect, test } from "vitest";
import type { SimPeer } from "../../src/simulator/index.js";
import { Simulator } from "../../src/simulator/index.js";
import { DELIVERY_MS, LINKED_MS } from "./support/durations.js";
import { forged, GENERATION, unusedAddressOf } from "./support/forger.js";
import { alone, deliverRumor, nth, type Scene, twoNeighbours } from "./support/scene.js";
import { STABLE_AFTER_MS, type Stage, scenario } from "./support/stage.js";

/** Long enough for the peer under test to probe each of its neighbours. */
const PROBED_MS = 12_000;

test("with 25 % packet loss on every path, most name changes still reach all 60 peers within 150 ms", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 60,
    start: "converged",
    network: { lossRate: 0.25 },
  });
  sim.runFor(5_000);
  const late = sim.peers.slice(0, 20).filter(({ peer }, index) => {
    const name = `news ${index}`;
    peer.updateInfo({ name });
    const knowAll = (): boolean =>
      sim.peers.every((each) => each.peer.members().get(peer.address)?.info.name === name);
    // 150 ms is shorter than the time after which lost data is retransmitted.
    const tookMs = sim.runUntil(knowAll, { withinMs: 150 });
    sim.runFor(2_000);
    return tookMs === undefined;
  });
  expect(late.length).toBeLessThan(5);
});

scenario(
  "all peers converge after all members update their info repeatedly at the same time",
  { peers: 12 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    for (let round = 0; round < 20; round += 1) {
      for (const { peer, name } of sim.peers) {
        const metadata =
          round % 3 === 0 ? { b: `${round}` } : { a: `${round}`, [`key-${round}`]: "x" };
        peer.updateInfo({ name: `${name}-${round}`, metadata });
      }
      stage.pass(7);
    }
    stage.untilAgreed(60);
    stage.checkers.checkAtRest();
  },
);

scenario(
  "a peer repairs a missed metadata update when the next update arrives",
  { peers: 8 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const [writer, lone] = [sim.peer(2), sim.peer(5)];
    const others = sim.peers.filter((peer) => peer !== lone);
    for (let round = 0; round < 6; round += 1) {
      sim.partition(others, [lone]);
      writer.peer.updateInfo({ name: "writer", metadata: { [`a${round}`]: "1", x: `${round}` } });
      stage.pass(20);
      sim.resetConnections(lone);
      sim.heal();
      stage.pass(30 + 20 * round);
      writer.peer.updateInfo({ name: "writer", metadata: { [`a${round}`]: "1", y: `${round}` } });
      stage.pass(150);
      stage.check("all peers agree soon", sim.agrees);
      stage.pass(4_000);
    }
    stage.checkers.checkAtRest();
  },
);

/** Builds `count` records of failed members. */
function tombstones(count: number, from = 1_000) {
  return Array.from({ length: count }, (_, index) =>
    forged(unusedAddressOf(from + index), { status: "failed" }),
  );
}

alone(
  "a peer starts anti-entropy to fetch a member's full record when it receives a delta whose base version it lacks",
  ({ stage, subject, forger }) => {
    const member = nth(forger.members(subject, 2), 0);
    stage.pass(3_000);
    const before = member.got("probe").length;
    const record = forged(member.address, { version: 9 });
    const changed = { ...record, sinceVersion: 8, deletedKeys: [] };
    member.sends({ type: "rumors", records: [changed], first: true, unconfirmed: false });
    stage.pass(5);
    const asked = member.got("probe").slice(before);
    stage.check(
      "the whole record is requested",
      asked.some(({ fingerprint }) => fingerprint !== undefined),
    );
  },
);

alone(
  "a peer relays a rumor that has no age without adding an age, and returns the leave record when asked to probe a departed member",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 3);
    const [reporter, listener, third] = [nth(links, 0), nth(links, 1), nth(links, 2)];
    stage.pass(5_000);
    reporter.tells(tombstones(1));
    stage.pass(DELIVERY_MS);
    const [untimed] = listener.got("rumors").slice(-1);
    stage.check(
      "the relayed update has no age",
      (untimed?.agesMs ?? []).every((age) => age === undefined),
    );
    reporter.tells([forged(reporter.address, { status: "left" })], { first: true });
    stage.pass(DELIVERY_MS);
    const said = listener.heardOf(reporter.address).at(-1);
    stage.check("the leave is passed on", said?.status === "left");
    const before = third.received.length;
    listener.sends({
      type: "indirect-probe",
      seq: 7,
      address: reporter.address,
      generation: GENERATION,
      qualityCheck: 0,
    });
    const heard = listener.heardOf(reporter.address).length;
    stage.pass(DELIVERY_MS);
    stage.check(
      "an indirect probe of a leaver is answered with its leave",
      listener.heardOf(reporter.address).length > heard,
    );
    stage.check("no other member is told again", third.received.length === before);
  },
);

alone(
  "a rumor about a peer's new name carries an age that includes the time for which the peer was paused before sending it",
  ({ stage, subject, forger }) => {
    const link = nth(forger.members(subject, 1), 0);
    stage.pass(LINKED_MS);
    subject.peer.updateInfo({ name: "one" });
    stage.pass(0.5);
    subject.peer.updateInfo({ name: "two" });
    stage.pass(0.1);
    stage.sim.pause(subject);
    stage.pass(400);
    stage.sim.resume(subject);
    stage.pass(DELIVERY_MS);
    const last = link.got("rumors").findLast(({ records }) => records[0]?.name === "two");
    stage.check("the rumor carries its delay", (last?.agesMs?.[0] ?? 0) > 300);
  },
);

function nameOf({ subject }: Scene, address: string): string | undefined {
  return subject.peer.members().get(address)?.info.name;
}

/**
 * Waits until the peer under test probes one neighbour. Returns that neighbour's link and the link of a second
 * neighbour.
 */
function justProbed(scene: Scene, count: number) {
  const [member, other] = twoNeighbours(scene, count);
  const before = member.got("probe").length;
  scene.stage.until("the member is probed", () => member.got("probe").length > before, PROBED_MS);
  scene.stage.pass(DELIVERY_MS);
  return [member, other] as const;
}

alone(
  "in a large cluster, a name change relayed by another member is accepted immediately",
  (scene) => {
    const [member, other] = justProbed(scene, 24);
    deliverRumor(scene, other, forged(member.address, { version: 6, name: "renamed" }));
    scene.stage.equal("the member's name", nameOf(scene, member.address), "renamed");
  },
);

alone(
  "a peer ignores a relayed change of a member's name after that member has refuted three forged name changes",
  (scene) => {
    const [member, liar] = twoNeighbours(scene, 24);
    for (const version of [6, 8, 10]) {
      deliverRumor(scene, liar, forged(member.address, { version, name: `lie ${version}` }));
      deliverRumor(scene, member, forged(member.address, { version: version + 1 }));
    }
    deliverRumor(scene, liar, forged(member.address, { version: 12, name: "lie" }));
    scene.stage.equal("the member's name", nameOf(scene, member.address), "forged");
  },
);

alone(
  "a peer rate-limits another member's large metadata updates, and eventually accepts the latest",
  (scene) => {
    const [member] = twoNeighbours(scene, 2);
    const taken = new Set<string | undefined>();
    for (let version = 6; version < 16; version += 1) {
      const metadata = new Map([
        ["long", { value: new Uint8Array(60_000).fill(version), version }],
      ]);
      deliverRumor(
        scene,
        member,
        forged(member.address, { version, name: `${version}`, metadata }),
      );
      taken.add(nameOf(scene, member.address));
    }
    scene.stage.atMost("versions accepted at once", taken.size, 6);
    scene.stage.until(
      "the latest version is accepted",
      () => nameOf(scene, member.address) === "15",
      2_000,
    );
  },
);

/** Returns the mean value of `counter` over all peers. */
function meanOf({ sim }: Stage, counter: (peer: SimPeer) => number): number {
  return sim.peers.reduce((sum, peer) => sum + counter(peer), 0) / sim.peers.length;
}

for (const [peers, mostCopies] of [
  [8, 1.5],
  [48, 7.5],
] as const) {
  scenario(
    `${peers} peers receive a change to one key of a member's large metadata within 30 ms, and each sends at most 1,000 bytes on average`,
    { peers },
    (stage) => {
      const { peer } = stage.sim.peer(7);
      const metadata = Object.fromEntries(
        Array.from({ length: 40 }, (_, index) => [`key-${index}`, "x".repeat(100)]),
      );
      const copies = () => meanOf(stage, (each) => each.peer.stats().rumorsReceived);
      const bytes = () => meanOf(stage, ({ counters }) => counters.bytesSent);
      peer.updateInfo({ name: "large", metadata });
      stage.pass(2 * STABLE_AFTER_MS);
      const [copiesBefore, bytesBefore] = [copies(), bytes()];
      peer.updateInfo({ name: "changed", metadata: { ...metadata, "key-7": "changed" } });
      stage.pass(30);
      stage.check("all peers agree within 30 ms", stage.sim.agrees);
      stage.pass(200);
      stage.atMost("copies received per peer", copies() - copiesBefore, mostCopies);
      stage.atMost("bytes sent per peer", bytes() - bytesBefore, 1_000);
    },
  );
}
