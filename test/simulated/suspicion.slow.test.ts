// Tests how a peer suspects other members of having failed, and how it reacts to being suspected. In most tests, the
// peer's neighbours are scripted.

import { MEASURED_COSTS } from "../../src/simulator/world/costs.js";
import { DELIVERY_MS, LINKED_MS, SECOND_MS } from "./support/durations.js";
import { type ForgedLink, Forger, forged, GENERATION } from "./support/forger.js";
import { alone, lists, nth, type Scene } from "./support/scene.js";
import { STABLE_AFTER_MS, scenario } from "./support/stage.js";

scenario(
  "a peer stops counting a member among its watchers as soon as it suspects that member of having failed",
  { peers: 24 },
  (stage) => {
    const { sim } = stage;
    stage.pass(STABLE_AFTER_MS);
    const dead = sim.peer(7);
    sim.killHost(dead);
    const suspecting = () => sim.running.find(({ native }) => (native?.sizes.suspected ?? 0) > 0);
    stage.until("a peer suspects the member", () => suspecting() !== undefined, 5_000);
    const peer = suspecting()?.peer;
    stage.check(
      "the suspect is no longer a watcher",
      peer?.watchersOf(peer.address).includes(dead.address) === false,
    );
  },
);

/**
 * Links eight scripted members to the peer under test, makes the first stop answering probes, and waits until the peer
 * suspects it. The members answer indirect probes with the result `finds`.
 */
function suspected({ stage, subject, forger }: Scene, finds?: ForgedLink["finds"]): ForgedLink[] {
  const links = forger.members(subject, 8);
  stage.pass(2 * SECOND_MS);
  const silent = nth(links, 0);
  silent.answers = false;
  for (const link of links) link.finds = finds;
  const isSuspected = () => subject.peer.detail(silent.address)?.isSuspected === true;
  stage.until("the member is suspected", isSuspected, 20 * SECOND_MS);
  return links;
}

/** Sends the peer under test a rumor of its own failure over each of `links`. */
function declareSubjectFailed({ stage, subject }: Scene, links: readonly ForgedLink[]): void {
  const { incarnation = 0 } = subject.native?.own ?? {};
  const status = forged(subject.address, {
    generation: subject.native?.own.generation ?? GENERATION,
    incarnation,
    version: subject.native?.own.version ?? 0,
    name: subject.name,
    status: "failed",
    expiresAt: Math.ceil((GENERATION + stage.sim.nowMs) / 600_000) * 10 + 1_440,
  });
  for (const link of links) link.tells([status]);
}

alone(
  "a suspected member that answers none of its watchers' probes stays listed for about one more ping period, and is then removed",
  (scene) => {
    const { stage, subject } = scene;
    const { address } = nth(suspected(scene, "silent"), 0);
    stage.pass(800);
    stage.check("the member stays listed for a ping period", lists(subject, address));
    stage.until("the member is removed after that period", () => !lists(subject, address), 1_000);
  },
);

alone(
  "a peer with only one confirmation of a suspicion asks all of the suspected member's watchers to probe it before reporting the failure",
  (scene) => {
    const { stage, subject } = scene;
    const links = suspected(scene);
    const { address } = nth(links, 0);
    const [one, ...others] = links.slice(1);
    if (one !== undefined) one.finds = "silent";
    for (const { seq } of one?.got("indirect-probe") ?? []) {
      one?.sends({ type: "indirect-result", seq, result: "silent", late: 0 });
    }
    stage.pass(400);
    stage.check(
      "all watchers are asked",
      others.every((link) => link.got("indirect-probe").length > 0),
    );
    stage.pass(4 * SECOND_MS);
    stage.check("the member stays listed for a while", lists(subject, address));
    const isProbed = (link: ForgedLink) =>
      link.got("probe").some(({ fingerprint }) => fingerprint === undefined);
    stage.check("the silent watchers are probed", others.some(isProbed));
    const isDeclaredFailed = () =>
      others.some((link) => link.got("rumors").some(({ unconfirmed }) => unconfirmed));
    stage.until("all watchers receive the failure report", isDeclaredFailed, 18 * SECOND_MS);
    stage.until("the member is removed", () => !lists(subject, address), 2 * SECOND_MS);
  },
);

alone(
  "a peer opens a new link to a suspected member that has stopped answering on its existing link",
  ({ stage, subject, forger }) => {
    forger.members(subject, 6);
    const { address } = forger.peer;
    const link = forger.links(subject, address);
    link.tells([forged(address)]);
    stage.pass(2 * SECOND_MS);
    const before = forger.accepted.length;
    link.answers = false;
    const isSuspected = () => subject.peer.detail(address)?.isSuspected === true;
    stage.until("the member is suspected", isSuspected, 20 * SECOND_MS);
    stage.until("a fresh link is opened", () => forger.accepted.length > before, 800);
  },
);

alone(
  "a peer gives the other watchers of an unresponsive member time to probe it and reply before reporting that member as failed",
  (scene) => {
    const { stage, forger, subject } = scene;
    const links = forger.members(subject, 8);
    stage.pass(2 * SECOND_MS);
    const [silent, asker] = [nth(links, 0), nth(links, 1)];
    silent.answers = false;
    let askedAtMs = Number.POSITIVE_INFINITY;
    let reportedAtMs = Number.POSITIVE_INFINITY;
    for (let step = 0; step < 400 && reportedAtMs === Number.POSITIVE_INFINITY; step += 1) {
      if (step % 10 === 0) {
        const about = { address: silent.address, generation: GENERATION, qualityCheck: 0 };
        asker.sends({ type: "indirect-probe", seq: step + 1, ...about });
      }
      stage.pass(25);
      const now = stage.sim.nowMs;
      if (links.some((link) => link.got("indirect-probe").length > 0))
        askedAtMs = Math.min(askedAtMs, now);
      if (links.some((link) => link.got("rumors").some(({ unconfirmed }) => unconfirmed))) {
        reportedAtMs = now;
      }
    }
    stage.check("the failure is reported eventually", reportedAtMs < Number.POSITIVE_INFINITY);
    stage.check(
      "the report waits until all watchers had time to answer",
      reportedAtMs - askedAtMs > 500,
    );
  },
  {},
  { pingPeriodMs: 200 },
);

scenario(
  "a peer does not declare a suspected member failed while no other neighbour answers either, even if those neighbours confirmed the suspicion earlier",
  {
    peers: 2,
    start: "seeded",
    seedsOf: () => [],
    isChecked: false,
    // Use a very fast network, so that an answer can arrive within a millisecond of the suspicion's start. Such an
    // answer was already in flight, and does not prove that the network still works.
    network: { latency: { oneWayMs: 0.1, jitterMs: 0 } },
    costs: { ...MEASURED_COSTS, frameSendMs: 0.01, frameReceiveMs: 0.01 },
  },
  (stage) => {
    const subject = stage.sim.peer(0);
    const links = new Forger(stage.sim.peer(1)).members(subject, 4);
    stage.pass(2 * SECOND_MS);
    const silent = nth(links, 0);
    for (const link of links) link.finds = "silent";
    silent.answers = false;
    const isSuspected = () => subject.peer.detail(silent.address)?.isSuspected === true;
    stage.until("the member is suspected", isSuspected, 20 * SECOND_MS);
    for (const link of links) link.answers = false;
    stage.pass(1);
    for (const link of links) link.finds = undefined;
    stage.pass(1_200);
    stage.check(
      "a peer without an ack since the suspicion began declares no failure",
      lists(subject, silent.address),
    );
    const bare = (link: ForgedLink) =>
      link.got("probe").filter(({ fingerprint }) => fingerprint === undefined).length;
    const others = links.slice(1).filter(({ address }) => {
      return subject.peer.detail(address)?.isSuspected === false;
    });
    const counts = others.map(bare);
    for (const link of links.slice(1)) {
      link.answers = true;
      link.sends({ type: "probe", seq: 1 });
    }
    const asks = () => others.some((link, index) => bare(link) > nth(counts, index));
    stage.until("the peer probes other members", asks, 900);
    stage.pass(700);
    stage.check("the suspicion timeout restarts with the acks", lists(subject, silent.address));
    stage.until(
      "the member is removed eventually",
      () => !lists(subject, silent.address),
      3 * SECOND_MS,
    );
  },
);

alone(
  "a late probe answer from a healthy member makes a peer delay removing a suspected member, because the peer's own network may be at fault",
  (scene) => {
    const { stage, subject } = scene;
    const links = suspected(scene);
    const [silent, late, asker] = [nth(links, 0), nth(links, 1), nth(links, 2)];
    /**
     * Advances time, and meanwhile makes the peer under test probe a healthy member every 250 ms. The answers show the
     * peer that its own network works.
     */
    const pass = (durationMs: number): void => {
      for (let ms = 0; ms < durationMs; ms += 250) {
        const { address } = nth(links, 3);
        asker.sends({
          type: "indirect-probe",
          seq: 1,
          address,
          generation: GENERATION,
          qualityCheck: 0,
        });
        stage.pass(250);
      }
    };
    pass(5 * SECOND_MS);
    late.answers = false;
    asker.sends({
      type: "indirect-probe",
      seq: 2,
      address: late.address,
      generation: GENERATION,
      qualityCheck: 0,
    });
    pass(750);
    late.agrees(late.got("probe").at(-1)?.seq ?? 0);
    late.answers = true;
    pass(5 * SECOND_MS);
    stage.check(
      "the member stays listed while the fault may be local",
      lists(subject, silent.address),
    );
    // The watchers never answer indirect probes, so the peer under test asks them once more before it removes the
    // silent member.
    pass(7 * SECOND_MS);
    stage.check("the member is removed eventually", !lists(subject, silent.address));
  },
);

alone(
  "a peer suspects at most 64 members at a time when 80 members stop answering",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 90);
    stage.pass(SECOND_MS);
    const asker = nth(links, 0);
    for (const [seq, { address }] of links.slice(10).entries()) {
      nth(links, seq + 10).answers = false;
      asker.sends({
        type: "indirect-probe",
        seq: seq + 1,
        address,
        generation: GENERATION,
        qualityCheck: 0,
      });
    }
    let most = 0;
    for (let step = 0; step < 20; step += 1) {
      stage.pass(100);
      most = Math.max(most, subject.native?.sizes.suspected ?? 0);
    }
    stage.atMost("suspects", most, 64);
    stage.check("many members are suspected", most > 40);
  },
);

alone(
  "a peer reports no member as failed when all other members stop answering at once",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 2);
    stage.pass(2 * SECOND_MS);
    for (const link of links) link.answers = false;
    stage.until("the peer lists only itself", () => subject.listSize === 1, 20 * SECOND_MS);
    stage.pass(DELIVERY_MS);
    const records = links.flatMap((link) => link.got("rumors").flatMap((each) => each.records));
    stage.check(
      "no failure is reported",
      records.every(({ status }) => status === "live"),
    );
  },
);

alone(
  "just after one member has left, a peer briefly delays removing its only remaining member as crashed, in case a second leave announcement is in flight",
  ({ stage, subject, forger }) => {
    const leaver = nth(forger.members(subject, 1), 0);
    const { address } = forger.peer;
    forger.links(subject, address).tells([forged(address)], { first: true });
    stage.pass(2 * SECOND_MS);
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.pass(LINKED_MS);
    stage.sim.crash(forger.peer);
    stage.pass(600);
    stage.check(
      "the member stays listed while news of its leave may arrive",
      lists(subject, address),
    );
    stage.until("the member is removed", () => !lists(subject, address), 2 * SECOND_MS);
  },
);

/** Simulates a failure of the network of the peer under test: for three seconds, none of its probes is answered. */
function outage({ stage }: Scene, links: readonly ForgedLink[]): void {
  for (const link of links) link.answers = false;
  stage.pass(3 * SECOND_MS);
  for (const link of links) {
    link.answers = true;
    link.tells([]);
  }
  stage.pass(SECOND_MS);
}

alone("a peer that is itself declared failed does not report other members as failed", (scene) => {
  const { stage, subject, forger } = scene;
  const links = forger.members(subject, 8);
  stage.pass(2 * SECOND_MS);
  // Declare the peer under test failed repeatedly. After repeated failures, it waits ten seconds before it rejoins.
  for (let time = 0; time < 6 && subject.native?.own.status === "live"; time += 1) {
    outage(scene, links);
    declareSubjectFailed(scene, links.slice(6));
    stage.pass(LINKED_MS);
  }
  for (const link of links) link.finds = "silent";
  const silent = nth(links, 0);
  silent.answers = false;
  stage.pass(6 * SECOND_MS);
  stage.check("the peer is still declared failed", subject.native?.own.status === "failed");
  stage.check(
    "the peer suspects the silent member",
    (subject.native?.counters.suspicions ?? 0) > 0,
  );
  const said = nth(links, 7).heardOf(silent.address).at(-1)?.status ?? "live";
  stage.check("the peer reports no failure", said === "live");
});

scenario(
  "peers remove a crashed member within a second if an unrelated program has taken over its port",
  { peers: 4, isChecked: false },
  (stage) => {
    const { sim } = stage;
    stage.pass(6 * SECOND_MS);
    const replaced = sim.peer(3);
    sim.crash(replaced);
    sim.restart(replaced, { seeds: [] });
    for (const service of ["links", "handler"]) {
      Object.defineProperty(replaced, service, { get: () => undefined });
    }
    const isListed = () => sim.peers.slice(0, 3).some((peer) => lists(peer, replaced.address));
    stage.until("the member is dead", () => !isListed(), SECOND_MS);
  },
);
