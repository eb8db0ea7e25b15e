// What a peer does with reports about third members: their info, tombstones and cluster ids.

import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import { DAY_MINUTES, type ForgedLink, forged, GENERATION, nowhere } from "./support/forger.js";
import { alone, effectsOf, lists, nth, type Scene } from "./support/scene.js";

const HEARD_MS = 20;
const LINKED_MS = 200;
/** By then the subject has probed each neighbour. */
const PROBED_MS = 12_000;
const NOW_MINUTES = GENERATION / 60_000;

function nameOf({ subject }: Scene, address: string): string | undefined {
  return subject.peer.members().get(address)?.info.name;
}

function tell({ stage }: Scene, link: ForgedLink, record: MemberRecord): void {
  link.tells([record]);
  stage.pass(HEARD_MS);
}

/** Two neighbours of the subject among `count` members, after `afterMs`. */
function twoOf({ stage, subject, forger }: Scene, count: number, afterMs = LINKED_MS) {
  const links = forger.members(subject, count);
  stage.pass(afterMs);
  const watchers = subject.peer.watchersOf(subject.address);
  const near = links.filter(({ address }) => watchers.includes(address));
  return [nth(near, 0), nth(near, 1)] as const;
}

/** The neighbour that was probed just now, and another. */
function justProbed(scene: Scene, count: number) {
  const [member, other] = twoOf(scene, count);
  const before = member.got("probe").length;
  scene.stage.until("the member is probed", () => member.got("probe").length > before, PROBED_MS);
  scene.stage.pass(HEARD_MS);
  return [member, other] as const;
}

alone("in a small cluster, a relayed name waits for the member's confirmation", (scene) => {
  const [member, other] = justProbed(scene, 3);
  tell(scene, other, forged(member.address, { version: 6, name: "renamed" }));
  scene.stage.equal(
    "the member's name before it confirms",
    nameOf(scene, member.address),
    "forged",
  );
});

alone("in a large cluster, a relayed name is taken at once", (scene) => {
  const [member, other] = justProbed(scene, 24);
  tell(scene, other, forged(member.address, { version: 6, name: "renamed" }));
  scene.stage.equal("the member's name", nameOf(scene, member.address), "renamed");
});

alone("keeps a member's own name after it has refuted false ones three times", (scene) => {
  const [member, liar] = twoOf(scene, 24);
  for (const version of [6, 8, 10]) {
    tell(scene, liar, forged(member.address, { version, name: `lie ${version}` }));
    tell(scene, member, forged(member.address, { version: version + 1 }));
  }
  tell(scene, liar, forged(member.address, { version: 12, name: "lie" }));
  scene.stage.equal("the member's name", nameOf(scene, member.address), "forged");
});

alone("confirms its new name on request", (scene) => {
  const { stage, subject } = scene;
  const [member] = twoOf(scene, 3);
  subject.peer.updateInfo({ name: "new" });
  stage.pass(HEARD_MS);
  const heard = member.heardOf(subject.address);
  member.tells(heard.slice(-1), { unconfirmed: true });
  stage.pass(HEARD_MS);
  stage.equal("confirmations", member.heardOf(subject.address).length - heard.length, 1);
});

alone("limits the rate of large updates, and takes the latest", (scene) => {
  const [member] = twoOf(scene, 2);
  const taken = new Set<string | undefined>();
  for (let version = 6; version < 16; version += 1) {
    const metadata = new Map([["long", { value: new Uint8Array(60_000).fill(version), version }]]);
    tell(scene, member, forged(member.address, { version, name: `${version}`, metadata }));
    taken.add(nameOf(scene, member.address));
  }
  scene.stage.atMost("versions accepted at once", taken.size, 6);
  scene.stage.until(
    "the latest version is accepted",
    () => nameOf(scene, member.address) === "15",
    2_000,
  );
});

alone("does not spread an expired tombstone", (scene) => {
  const [reporter, other] = twoOf(scene, 2);
  tell(scene, reporter, forged(nowhere(9), { status: "left", expiresAt: NOW_MINUTES - 1 }));
  scene.stage.equal("rumors of the tombstone", other.heardOf(nowhere(9)).length, 0);
});

alone("passes on a tombstone again only for a much later expiry", (scene) => {
  const [reporter, other] = twoOf(scene, 2);
  for (const days of [1, 3, 2]) {
    const expiresAt = NOW_MINUTES + (days * DAY_MINUTES) / 4;
    tell(scene, reporter, forged(nowhere(9), { status: "left", expiresAt }));
  }
  const passedOn = other.heardOf(nowhere(9)).map(({ expiresAt }) => expiresAt - NOW_MINUTES);
  scene.stage.equal("expiries passed on, in minutes", passedOn, [360, 1_080]);
});

alone(
  "a member that left stays gone after its tombstone was evicted",
  (scene) => {
    const { stage, subject, forger } = scene;
    const links = forger.members(subject, 5);
    const [late, leavers] = [nth(links, 0), links.slice(1)];
    stage.pass(LINKED_MS);
    for (const link of leavers) tell(scene, link, forged(link.address, { status: "left" }));
    const { address } = nth(
      leavers.filter((link) => !subject.remembers(link.address)),
      0,
    );
    late.received.length = 0;
    const told = () => late.heardOf(address).map(({ status }) => status);
    tell(scene, late, forged(address));
    stage.check("the leaver is not back", !lists(subject, address));
    stage.equal("statuses sent after a stale rumor", told(), ["left"]);
    late.sends({
      type: "indirect-probe",
      seq: 1,
      address,
      generation: GENERATION,
      qualityCheck: 0,
    });
    stage.pass(HEARD_MS);
    stage.equal("statuses sent after an indirect probe", told(), ["left", "left"]);
  },
  { maxDeadMembers: 1 },
);

alone("lists a member that uses a former id of a merged cluster", ({ stage, subject, forger }) => {
  const hello = { process: 1, clusterIds: [3, 5, 7], isMerging: true };
  forger.links(subject, nowhere(1), hello).tells([forged(nowhere(1))]);
  stage.pass(HEARD_MS);
  forger.links(subject, nowhere(2), { process: 2, clusterIds: [5] }).tells([forged(nowhere(2))]);
  stage.pass(HEARD_MS);
  stage.check("a member with a former id is listed", lists(subject, nowhere(2)));
});

alone("closes a member's first link when it opens a second", (scene) => {
  const [first] = twoOf(scene, 2);
  const second = scene.forger.links(scene.subject, first.address);
  scene.stage.until("the first link is closed", () => !first.isOpen, 15_000);
  scene.stage.check("the second link stays open", second.isOpen);
});

alone("dials a candidate at once when it refutes a report", (scene) => {
  const { stage, subject } = scene;
  const [reporter] = twoOf(scene, 2);
  reporter.tells(Array.from({ length: 9 }, (_, index) => forged(nowhere(100 + index))));
  const address = nowhere(108);
  stage.pass(20_000);
  stage.check("the ninth member is not listed", !lists(subject, address));
  const dials = effectsOf(subject, "open-link");
  tell(scene, reporter, forged(address, { incarnation: 1 }));
  stage.check(
    "the candidate is dialled at once",
    dials.some((dial) => dial.address === address),
  );
});
