// Tests which reports about members a peer accepts. All members except the peer under test are scripted.

import { DELIVERY_MS, LINKED_MS } from "./support/durations.js";
import { type ForgedLink, forged, GENERATION, unusedAddressOf } from "./support/forger.js";
import {
  alone,
  deliverRumor,
  effectsOf,
  lists,
  nth,
  type Scene,
  twoNeighbours,
} from "./support/scene.js";

/** How long a peer normally waits for a refutation when it holds back a failure report: two probe timeouts. */
const GRACE_MS = 1_000;
/**
 * How long a peer waits before it applies an unconfirmed failure report about a member that still answers probes: eight
 * ping periods. A report is unconfirmed if no other watchers have agreed with it.
 */
const LONG_GRACE_MS = 8_000;
const MANY = 24;

/** Closes the links of the members that the peer under test does not watch, and returns those links. */
function unwatched({ stage, subject }: Scene, links: readonly ForgedLink[]): ForgedLink[] {
  const watched = new Set(subject.peer.watchersOf(subject.address));
  const others = links.filter(({ address }) => !watched.has(address));
  for (const link of others) link.sends({ type: "goodbye", reason: "no longer needed" });
  stage.pass(DELIVERY_MS);
  stage.check("some members are not neighbours", others.length > 5);
  return others;
}

function watched({ subject }: Scene, links: readonly ForgedLink[]): ForgedLink[] {
  const addresses = new Set(subject.peer.watchersOf(subject.address));
  return links.filter(({ address }) => addresses.has(address));
}

alone(
  "a peer immediately applies a member's plausible report that another member has died, if the peer does not watch the dead member itself",
  (scene) => {
    const { stage, subject, forger } = scene;
    const links = forger.members(subject, MANY);
    stage.pass(LINKED_MS);
    const others = unwatched(scene, links).map(({ address }) => address);
    const [one, two, three] = [nth(others, 0), nth(others, 1), nth(others, 2)];
    const [four, five] = [nth(others, 3), nth(others, 4)];
    const near = watched(scene, links);
    const [reporter, leaver] = [nth(near, 0), nth(near, 1)];
    reporter.tells([forged(one, { status: "forgotten" })]);
    reporter.tells([forged(two, { status: "failed", generation: GENERATION + 1_000 })]);
    forger.links(subject, unusedAddressOf(99)).tells([forged(three, { status: "failed" })]);
    reporter.tells([forged(four, { status: "failed" })]);
    stage.pass(DELIVERY_MS);
    stage.check("a report that a live member is forgotten is held back", lists(subject, one));
    stage.check("a report that an unknown boot failed is held back", lists(subject, two));
    stage.check("a report from a non-member is held back", lists(subject, three));
    stage.check("a report from a member takes effect", !lists(subject, four));
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.pass(DELIVERY_MS);
    leaver.tells([forged(five, { status: "left" })]);
    stage.pass(DELIVERY_MS);
    stage.check("a leaver's report of another leave takes effect", !lists(subject, five));
  },
);

alone(
  "a peer delays applying a report that a responsive member has left or failed, so that the member can refute the report",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 4);
    const [reporter, member] = [nth(links, 0), nth(links, 1)];
    const [failed, third] = [nth(links, 2), nth(links, 3)];
    stage.pass(2_500);
    reporter.tells([forged(member.address, { status: "left" })]);
    stage.pass(DELIVERY_MS);
    stage.check("a reported leave waits for the member's answer", lists(subject, member.address));
    member.tells([forged(member.address, { incarnation: 1 })], { first: true });
    stage.pass(2 * GRACE_MS);
    stage.check("the member stays listed after it answers", lists(subject, member.address));
    reporter.tells([forged(failed.address, { status: "failed" })], { unconfirmed: true });
    stage.pass(LONG_GRACE_MS - GRACE_MS);
    stage.check("a failure report is held back", lists(subject, failed.address));
    stage.pass(GRACE_MS + DELIVERY_MS);
    stage.check("an unrefuted failure report takes effect", !lists(subject, failed.address));
    failed.tells([forged(third.address, { status: "failed" })]);
    stage.pass(2 * GRACE_MS);
    stage.check("a report from a failed member is ignored", lists(subject, third.address));
  },
);

alone(
  "a peer removes a member that it already suspects as soon as that member is reported failed",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 6);
    const [reporter, member] = [nth(links, 0), nth(links, 1)];
    stage.pass(2_500);
    member.answers = false;
    const isSuspected = () => subject.peer.detail(member.address)?.isSuspected === true;
    // The member keeps sending frames, but does not answer probes.
    for (let step = 0; step < 100 && !isSuspected(); step += 1) {
      stage.pass(100);
      member.tells([]);
    }
    stage.check("the member is suspected", isSuspected());
    reporter.tells([forged(member.address, { status: "failed" })]);
    stage.pass(DELIVERY_MS);
    stage.check("the member is removed at once", !lists(subject, member.address));
  },
);

alone(
  "a peer tells a reconnecting member that it was declared failed, even if that member has restarted since",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 3);
    const [reporter, member] = [nth(links, 0), nth(links, 1)];
    stage.pass(DELIVERY_MS);
    const { address } = member;
    member.sends({ type: "goodbye", reason: "it sleeps" });
    reporter.tells([forged(address, { status: "failed" })], { unconfirmed: true });
    stage.pass(GRACE_MS + 2 * DELIVERY_MS);
    stage.check("the member is recorded as failed", !lists(subject, address));
    const back = forger.links(subject, address);
    stage.pass(DELIVERY_MS);
    stage.check(
      "the member is told that it failed",
      back.heardOf(address).at(-1)?.status === "failed",
    );
    const later = forger.links(subject, address, { generation: GENERATION + 5_000 });
    stage.pass(DELIVERY_MS);
    const [former] = later.heardOf(address);
    stage.check(
      "the next boot receives the record of the previous one",
      former?.generation === GENERATION,
    );
  },
);

alone(
  "a restarted peer raises the version of its name and metadata when it learns that its previous process used a higher version",
  ({ stage, subject, forger }) => {
    const reporter = nth(forger.members(subject, 1), 0);
    stage.pass(DELIVERY_MS);
    const version = (subject.native?.own.version ?? 0) + 1_000;
    reporter.tells([forged(subject.address, { generation: GENERATION - 60_000, version })]);
    stage.pass(DELIVERY_MS);
    stage.check(
      "the version rises to three above the earlier boot's",
      subject.native?.own.version === version + 3,
    );
  },
);

alone(
  "in a small cluster, a peer accepts at most 8 unverified members from one sender's report, and dials a further reported member to verify it",
  ({ stage, subject, forger }) => {
    const reporters = forger.members(subject, 3);
    stage.pass(32_000);
    const last = forger.peer.address;
    const told = [...Array.from({ length: 39 }, (_, index) => unusedAddressOf(100 + index)), last];
    nth(reporters, 0).tells(told.map((address) => forged(address)));
    stage.pass(DELIVERY_MS);
    stage.atMost("members", subject.listSize, 1 + 3 + 8);
    stage.pass(3_000);
    stage.check("a member beyond the allowance is dialled", forger.accepted.length > 0);
  },
);

alone(
  "three newly joined members can together get at most 8 unverified members added to a peer's list",
  ({ stage, subject, forger }) => {
    const newcomers = forger.members(subject, 3);
    stage.pass(DELIVERY_MS);
    for (const [number, link] of newcomers.entries()) {
      const told = Array.from({ length: 8 }, (_, index) =>
        unusedAddressOf(100 + 10 * number + index),
      );
      link.tells(told.map((address) => forged(address)));
    }
    stage.pass(DELIVERY_MS);
    stage.atMost("members", subject.listSize, 1 + 3 + 8);
  },
);

alone(
  "a peer immediately dials a reported member that it has not verified yet when a rumor raises that member's incarnation",
  (scene) => {
    const { stage, subject } = scene;
    const [reporter] = twoNeighbours(scene, 2);
    reporter.tells(Array.from({ length: 9 }, (_, index) => forged(unusedAddressOf(100 + index))));
    const address = unusedAddressOf(108);
    stage.pass(20_000);
    stage.check("the ninth member is not listed", !lists(subject, address));
    const dials = effectsOf(subject, "open-link");
    deliverRumor(scene, reporter, forged(address, { incarnation: 1 }));
    stage.check(
      "the candidate is dialled at once",
      dials.some((dial) => dial.address === address),
    );
  },
);
