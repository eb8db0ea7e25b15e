// Members that lie, and clusters that exceed their limits.

import type { RecordStatus } from "../../src/membership/core/table/member-record.js";
import { HostileMember } from "../../src/simulator/world/hostile-member.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { EPOCH_MS } from "../../src/simulator/world/sim-peer.js";
import { type Stage, scenario } from "./support/stage.js";

const YEAR_2024_MS = Date.UTC(2024, 0, 1);
const DAY_MINUTES = 1_440;

/** Reports a member as dead, as if most of its watchers had confirmed it. */
function reportFailure(
  { sim }: Stage,
  liar: HostileMember,
  victim: SimPeer,
  status: RecordStatus,
  more = {},
): void {
  const minutes = Math.floor((EPOCH_MS - YEAR_2024_MS + sim.nowMs) / 60_000);
  const expiresAt = Math.ceil((minutes + DAY_MINUTES) / 10) * 10;
  liar.tells({ ...liar.record(victim), status, expiresAt, ...more });
}

/** The share of the time for which honest peers do not list the victim. */
function absence(
  { sim }: Stage,
  victim: SimPeer,
  honest: readonly SimPeer[],
  durationMs: number,
): number {
  let missed = 0;
  const others = honest.filter((peer) => peer !== victim);
  for (let ms = 0; ms < durationMs; ms += 50) {
    sim.runFor(50);
    missed += others.filter(({ peer }) => !peer.members().has(victim.address)).length;
  }
  return missed / (others.length * (durationMs / 50));
}

function lying(status: RecordStatus, more = {}): void {
  const what = Object.keys(more).length > 0 ? `of a later boot ${status}` : status;
  scenario(
    `a live member refutes a false report: ${what}`,
    { peers: 16, isChecked: false },
    (stage) => {
      const { sim } = stage;
      const liar = new HostileMember(sim, sim.peer(2));
      const victim = sim.peer(5);
      const honest = sim.peers.filter((peer) => peer !== liar.peer);
      stage.pass(5_000);
      const neighbours = honest.filter(({ peer }) =>
        peer.watchersOf(victim.address).includes(peer.address),
      );
      reportFailure(stage, liar, victim, status, more);
      stage.atMost(
        "share of time that neighbours do not list the victim at first",
        absence(stage, victim, neighbours, 1_000),
        0,
      );
      liar.every(200, () => reportFailure(stage, liar, victim, status, more));
      stage.atMost(
        "share of time that the victim is unlisted",
        absence(stage, victim, honest, 6_000),
        0.02,
      );
      stage.atMost(
        "share of time that the victim is unlisted later",
        absence(stage, victim, honest, 6_000),
        0.002,
      );
    },
  );
}

lying("failed");

lying("left");

lying("forgotten");

lying("failed", { generation: 63_158_500_000 });

scenario(
  "lists at most maxMembers",
  { peers: 10, start: "seeded", options: { limits: { maxMembers: 6 } }, isChecked: false },
  (stage) => {
    for (let second = 0; second < 10; second += 1) {
      stage.pass(1_000);
      stage.atMost("members", Math.max(...stage.sim.peers.map(({ listSize }) => listSize)), 6);
    }
  },
);

scenario(
  "keeps at most maxLinks while one peer queries all others",
  { peers: 40, options: { limits: { maxLinks: 32 } } },
  (stage) => {
    stage.pass(3_000);
    const { sim } = stage;
    const links = (): number => Math.max(...sim.peers.map(({ peer }) => peer.stats().links));
    for (const { peer } of sim.peers.slice(1))
      peer.askLinks(sim.peer(0).address, { timeoutMs: 5_000 }).catch(() => {});
    for (const { address } of sim.peers.slice(1))
      sim
        .peer(1)
        .peer.askLinks(address, { timeoutMs: 5_000 })
        .catch(() => {});
    for (let step = 0; step < 20; step += 1) {
      stage.pass(50);
      stage.atMost("links", links(), 32);
    }
  },
);

scenario(
  "bounds the refutations of repeated false reports",
  { peers: 12, isChecked: false },
  (stage) => {
    const { sim } = stage;
    const liar = new HostileMember(sim, sim.peer(2));
    const subject = sim.peer(5);
    stage.pass(5_000);
    const version = (): number => subject.native?.own.version ?? 0;
    const before = version();
    liar.every(20, () => {
      const own = subject.native?.own;
      if (own !== undefined) liar.tells({ ...own, version: own.version + 1, name: "forged" });
    });
    stage.pass(5_000);
    stage.atMost("refutations in 5 s", (version() - before) / 2, 12);
  },
);

scenario(
  "rejects records with a generation, version or incarnation out of range",
  { peers: 12, isChecked: false },
  (stage) => {
    const { sim } = stage;
    const liar = new HostileMember(sim, sim.peer(2));
    stage.pass(5_000);
    const subject = sim.peer(7);
    const record = liar.record(subject);
    for (const forged of [
      { ...record, generation: record.generation + 30 * 86_400_000 },
      { ...record, version: 2 ** 30 + 1 },
      { ...record, incarnation: 2 ** 30 + 1 },
    ]) {
      liar.tells({ ...forged, name: "forged" });
      stage.pass(300);
      stage.check(
        "no peer accepts the record",
        sim.peers.every(
          (peer) =>
            peer === liar.peer ||
            peer.peer.members().get(subject.address)?.info.name === subject.name,
        ),
      );
    }
    reportFailure(stage, liar, subject, "left", { expiresAt: 3_000_000 + 100 * 365 * DAY_MINUTES });
    stage.pass(1_000);
    // The highest version: after it a new generation begins.
    liar.tells({ ...liar.record(subject), version: 2 ** 30 - 1, name: "forged" });
    stage.pass(1_000);
    for (const name of ["one", "two", "own"]) {
      subject.peer.updateInfo({ name });
      stage.pass(1_000);
    }
    const hears = ({ peer }: SimPeer) => peer.members().get(subject.address)?.info.name === "own";
    stage.check(
      "all peers list the member's own name",
      sim.peers.filter((peer) => peer !== liar.peer).every(hears),
    );
  },
);
