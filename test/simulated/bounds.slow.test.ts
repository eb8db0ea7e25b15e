// Tests the limits on how much other members can make a peer send, on the peer's number of links, and on its health
// score.

import { DELIVERY_MS, LINKED_MS } from "./support/durations.js";
import { forged, unusedAddressOf } from "./support/forger.js";
import { alone } from "./support/scene.js";
import { scenario } from "./support/stage.js";

/** Returns forged records of `count` failed members. */
function tombstones(count: number, from = 1_000) {
  return Array.from({ length: count }, (_, index) =>
    forged(unusedAddressOf(from + index), { status: "failed" }),
  );
}

alone(
  "a peer rate-limits the probe answers and full member lists that it sends on one link",
  ({ stage, subject, forger }) => {
    const link = forger.links(subject, unusedAddressOf(1));
    stage.pass(DELIVERY_MS);
    for (let seq = 0; seq < 60; seq += 1) {
      link.sends({ type: "probe", seq, fingerprint: undefined });
    }
    stage.pass(DELIVERY_MS);
    stage.atMost("answers", link.got("probe-answer").length, 21);
    stage.pass(2_000);
    link.tells(tombstones(400));
    stage.pass(1_000);
    for (let seq = 100; seq < 160; seq += 1) {
      link.sends({ type: "records-request", seq, hashes: [], all: true });
    }
    stage.pass(LINKED_MS);
    const answers = new Set(link.got("records").map(({ seq }) => seq));
    stage.atMost("whole lists", answers.size, 7);
    stage.check("some whole lists are sent", answers.size > 2);
  },
  { maxRequestsPerSecond: 20 },
);

alone(
  "a peer exceeds maxLinks by at most one link while `askLinks` queries 16 unlinked members",
  ({ stage, subject, forger }) => {
    forger.members(subject, 25, 100);
    stage.pass(LINKED_MS);
    for (let index = 0; index < 16; index += 1) {
      const link = forger.links(subject, unusedAddressOf(index));
      link.tells([forged(link.address)], { first: true });
      stage.pass(5);
      link.sends({ type: "goodbye", reason: "no longer needed" });
      stage.pass(5);
    }
    stage.check("the peer lists all members", subject.listSize === 42);
    for (let index = 0; index < 16; index += 1) {
      subject.peer.askLinks(unusedAddressOf(index), { timeoutMs: 1_000 }).catch(() => {});
    }
    stage.atMost("links", subject.native?.sizes.links ?? 0, 33);
  },
  { maxLinks: 32 },
);

scenario(
  "repeated stalls raise a peer's local health score (its timeout multiplier), but not above the maximum of 8",
  { peers: 1, isChecked: false },
  (stage) => {
    const { sim } = stage;
    for (let round = 0; round < 12; round += 1) {
      sim.pause(sim.peer(0));
      stage.pass(1_500);
      sim.resume(sim.peer(0));
      stage.pass(50);
    }
    stage.atMost("local health", sim.peer(0).peer.health().score, 8);
    stage.check("the health score is high", sim.peer(0).peer.health().score > 5);
  },
);
