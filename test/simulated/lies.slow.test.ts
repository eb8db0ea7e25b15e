// Tests members that send false information. Such a member causes extra work, but can get others removed only briefly
// and only a few times. See docs/operate/security.md.
// @module-tag release

import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import type { Frame } from "../../src/membership/core/links/frames.js";
import { FEW_NEWCOMERS } from "../../src/membership/core/overlay/newcomers.js";
import type { MemberRecord, RecordStatus } from "../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../src/membership/core/table/own-member.js";
import { FULL_MESH_MEMBERS } from "../../src/membership/core/table/rings.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { seededRandom } from "../../src/simulator/world/random.js";
import { EPOCH_MS } from "../../src/simulator/world/sim-peer.js";
import { DAY_MINUTES } from "../support/lone-node.js";
import { DECEIT_NAMES, deceive } from "../verification/faults/deceits.js";
import { HostileMember } from "../verification/faults/hostile-member.js";
import { DAY_MS } from "./support/durations.js";
import { expectUnharmedBy, PEERS } from "./support/honest-cluster.js";
import { isListedByAll, isListedByNone, ListWatch } from "./support/removals.js";
import { scenario } from "./support/stage.js";

/** The time from which generations and tombstone expiry times are counted: the start of 2024. */
const YEAR_2024_MS = Date.UTC(2024, 0, 1);
/** The size of a cluster that is too large for a full mesh, so that updates are relayed through other members. */
const RELAYING_PEERS = 16;
const REPORT_EVERY_MS = 200;
const SAMPLE_INTERVAL_MS = 100;
const WATCHED_MS = 10_000;
/**
 * How long a liar sends false failure reports before a test starts measuring. Long enough for the peers to stop
 * trusting the liar.
 */
const WARM_UP_MS = 10_000;
const LIES_EVERY_MS = 200;

interface Scene {
  readonly sim: Simulator;
  readonly liar: HostileMember;
  readonly victim: SimPeer;
  readonly honest: readonly SimPeer[];
}

function scene(peers = RELAYING_PEERS): Scene {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  const liar = new HostileMember(sim, sim.peer(2));
  const victim = sim.peer(5);
  const honest = sim.peers.filter((peer) => peer !== liar.peer);
  sim.runFor(5_000);
  return { sim, liar, victim, honest };
}

function minutesOf(sim: Simulator): number {
  return Math.floor((EPOCH_MS - YEAR_2024_MS + sim.nowMs) / 60_000);
}

/** Makes the liar report a live member as dead, as if most of that member's watchers had confirmed it. */
function reportFailure({ sim, liar }: Scene, victim: SimPeer, status: RecordStatus): void {
  const expiresAt = minutesOf(sim) + DAY_MINUTES;
  liar.tells({ ...liar.record(victim), status, expiresAt });
}

function rumor(record: MemberRecord): Frame {
  return { type: "rumors", records: [wholeRecord(record)], first: true, unconfirmed: false };
}

function failed(record: MemberRecord): MemberRecord {
  const expiresAt = Math.ceil(record.generation / 60_000) + 1_440;
  return { ...record, status: "failed", expiresAt };
}

function nameOf(at: SimPeer, of: SimPeer): string | undefined {
  return at.peer.members().get(of.address)?.info.name;
}

describe.each(["failed", "left", "forgotten"] as const)(
  "a member that falsely reports live members as %s",
  (status) => {
    test("repeated false death reports remove a live member only a bounded number of times, and keep it unlisted less than 1% of the time", () => {
      const it = scene();
      const { sim, liar, victim, honest } = it;
      const watch = new ListWatch(sim);
      liar.every(REPORT_EVERY_MS, () => reportFailure(it, victim, status));
      sim.runFor(WARM_UP_MS);
      expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
      // Each peer accepts at most `maxRefutedReports` false reports from each member that sends or forwards them.
      const reporters = 2 * FULL_MESH_MEMBERS;
      const most = honest.length * reporters * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length).toBeLessThanOrEqual(most);
      // By now the peers distrust most members that send or forward the false reports. From here on, the test therefore
      // allows only a few more wrongful removals.
      const struck = watch.removals.length;
      expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
      const rest = honest.length * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length - struck).toBeLessThanOrEqual(rest);
      expect(victim.peer.stats().nativeRefutations).toBeGreaterThan(100);
      expect(isListedByAll(honest, victim)).toBe(true);
      const relisted = watch.additions.map(({ of }) => of);
      expect(relisted).toEqual(watch.removals.map(({ of }) => of));
    });

    test("honest members are unlisted less than 0.1% of the time while a liar reports them all as dead every second", () => {
      const it = scene();
      const { sim, liar, honest } = it;
      liar.every(1_000, () => {
        for (const victim of honest) reportFailure(it, victim, status);
      });
      sim.runFor(WARM_UP_MS);
      const watch = new ListWatch(sim);
      expect(absence(it, WATCHED_MS, honest)).toBeLessThan(0.001);
      // Honest members forward the false reports that they accept, so each peer receives them from several senders. The
      // limit on wrongful removals is therefore multiplied by the number of possible senders.
      const most = honest.length * FULL_MESH_MEMBERS * DEFAULT_LIMITS.maxRefutedReports;
      expect(watch.removals.length).toBeLessThanOrEqual(most);
      for (const peer of honest) expect(isListedByAll(honest, peer)).toBe(true);
    });
  },
);

test("repeated false failure reports keep a member unlisted less than 1% of the time, even if that member has really failed before", () => {
  const it = scene();
  const { sim, liar, victim, honest } = it;
  sim.pause(victim);
  const others = honest.filter((peer) => peer !== victim);
  expect(sim.runUntil(() => isListedByNone(others, victim), { withinMs: 30_000 })).toBeDefined();
  sim.resume(victim);
  expect(sim.runUntil(() => isListedByAll(honest, victim), { withinMs: 30_000 })).toBeDefined();
  liar.every(REPORT_EVERY_MS, () => reportFailure(it, victim, "failed"));
  expect(absence(it, WATCHED_MS)).toBeLessThan(0.01);
});

/** Runs for `durationMs`, and returns the fraction of samples in which an honest peer did not list a victim. */
function absence(
  { sim, victim, honest }: Scene,
  durationMs: number,
  victims: readonly SimPeer[] = [victim],
): number {
  const pairs = victims.flatMap((of) => honest.filter((by) => by !== of).map((by) => ({ by, of })));
  let missed = 0;
  for (let ms = 0; ms < durationMs; ms += SAMPLE_INTERVAL_MS) {
    sim.runFor(SAMPLE_INTERVAL_MS);
    missed += pairs.filter(({ by, of }) => !by.peer.members().has(of.address)).length;
  }
  return missed / (pairs.length * (durationMs / SAMPLE_INTERVAL_MS));
}

describe("a forged record of another member", () => {
  test.each([
    ["version", { version: 1 }],
    ["incarnation", { incarnation: 1, version: 1 }],
    ["generation", { generation: 60_000, version: 1 }],
  ] as const)(
    "a member corrects a forged record of itself that has a higher %s, and all honest peers list its true name again",
    (_, more) => {
      const { sim, liar, victim, honest } = scene();
      const say = (): void => {
        const record = liar.record(victim);
        liar.tells({
          ...record,
          generation: record.generation + ("generation" in more ? more.generation : 0),
          incarnation: record.incarnation + ("incarnation" in more ? more.incarnation : 0),
          version: record.version + more.version,
          name: "forged",
        });
      };
      say();
      expect(
        sim.runUntil(() => honest.some((peer) => nameOf(peer, victim) === "forged"), {
          withinMs: 2_000,
        }),
      ).toBeDefined();
      expect(
        sim.runUntil(() => honest.every((peer) => nameOf(peer, victim) === victim.name), {
          withinMs: 2_000,
        }),
      ).toBeDefined();
      // Send the forged record repeatedly. The victim must still end up listed under its true name.
      for (let count = 0; count < 50; count += 1) {
        say();
        sim.runFor(100);
      }
      sim.runFor(1_000);
      expect(honest.map((peer) => nameOf(peer, victim))).toEqual(honest.map(() => victim.name));
      sim.expectAgreement({ withinMs: 10_000 });
    },
  );

  test("a member stays listed and keeps its true start time (generation) when a peer with a fast clock accepts a forged start time for it", () => {
    const { sim, liar, victim } = scene();
    const fast = sim.peer(7);
    const AHEAD_MS = 3_600_000;
    sim.jumpClock(fast, AHEAD_MS);
    sim.restart(fast);
    sim.runFor(10_000);
    const generation = EPOCH_MS - YEAR_2024_MS + sim.nowMs + DAY_MS + AHEAD_MS - 60_000;
    liar.says(rumor({ ...liar.record(victim), generation, name: "forged" }));
    sim.runFor(5_000);
    // Only the peer whose clock is ahead accepts the forged record, so all other honest peers must still list the
    // victim's true name.
    const others = sim.peers.filter((peer) => peer !== fast && peer !== liar.peer);
    expect(others.map((peer) => nameOf(peer, victim))).toEqual(others.map(() => victim.name));
    expect(victim.native?.own.generation).toBeLessThan(generation);
    expect(isListedByAll(sim.peers, victim)).toBe(true);
  });

  test("forged records with a future generation (start time) do not shift the victim's clock estimate, even across restarts from its data directory", () => {
    const options = { dataDir: "disk" };
    const sim = new Simulator({ seed: 1, peers: RELAYING_PEERS, start: "converged", options });
    const liar = new HostileMember(sim, sim.peer(2));
    const victim = sim.peer(5);
    const generationOf = (): number => victim.native?.own.generation ?? expect.fail("it is down");
    sim.runFor(2_000);
    for (let boot = 1; boot <= 3; boot += 1) {
      const generation = victim.wallMs + DAY_MS - 60_000;
      liar.tells({ ...liar.record(victim), generation, name: "forged" });
      sim.runFor(2_000);
      expect(generationOf()).toBeGreaterThan(generation);
      sim.crash(victim);
      sim.runFor(2_000);
      sim.restart(victim);
      const goesByMs = victim.native?.wallMs(victim.host.monotonicMs());
      expect(goesByMs).toBeCloseTo(victim.wallMs, -2);
      sim.expectAgreement({ withinMs: 10_000 });
      expect(generationOf()).toBeLessThan(victim.wallMs + DAY_MS);
    }
    const honest = sim.peers.filter((peer) => peer !== liar.peer);
    expect(isListedByAll(honest, victim)).toBe(true);
  });
});

describe("a watcher that lies about indirect probes", () => {
  test.each(["reachable", "silent", "refused"] as const)(
    'a member that answers every indirect probe request with "%s" can neither keep a dead member listed nor get a live member removed',
    (result) => {
      const { sim, liar, victim, honest } = scene();
      liar.rewrite = (frame) =>
        frame.type === "indirect-result"
          ? { ...frame, result, late: result === "reachable" ? 0 : 10 }
          : frame;
      const watch = new ListWatch(sim);
      // Cut the path from peer 11 to this member. Peer 11 then requests indirect probes, and the honest watchers can
      // still reach the member.
      const deaf = sim.peer(9);
      sim.cut([sim.peer(11)], [deaf]);
      sim.runFor(20_000);
      expect(watch.removed).toEqual([]);
      sim.heal();
      sim.killHost(victim);
      const others = honest.filter((peer) => peer !== victim);
      expect(
        sim.runUntil(() => isListedByNone(others, victim), { withinMs: 60_000 }),
      ).toBeDefined();
      sim.runFor(5_000);
      expect(watch.removed).toEqual([victim.name]);
    },
  );
});

test.each(DECEIT_NAMES)(
  "the honest members' lists stay almost unaffected when a member lies about membership with the strategy %s",
  (deceit) => {
    expectUnharmedBy((liar) => deceive(liar, [deceit], LIES_EVERY_MS, seededRandom(1)));
  },
);

describe("a member that reports a victim as failed to everyone except the victim", () => {
  /** A cluster size that is small enough for a full mesh, in which every member has a link to every other. */
  const FEW_PEERS = 8;
  const victim = Simulator.addressOf(FEW_PEERS - 1);

  /** Opens links from the liar to all members, and returns the liar's record of the victim. */
  function heldOf(liar: HostileMember): MemberRecord {
    const { linked, records, hello, peer } = liar;
    for (const { address } of records) {
      if (address !== peer.address && !linked.includes(address)) liar.links(address, hello);
    }
    const held = records.find(({ address }) => address === victim);
    if (held === undefined) throw new Error("the liar does not know its victim");
    return held;
  }

  test("a liar cannot keep a victim unlisted by sending a false failure report to everyone except the victim", () => {
    expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        liar.says(rumor(failed(heldOf(liar))), (address) => address !== victim);
      });
    }, FEW_PEERS);
  });

  test("a liar cannot keep a victim unlisted by reporting the victim as failed and also sending it a forged record with a later start time", () => {
    expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        const held = heldOf(liar);
        const later = { ...held, generation: held.generation + 1 };
        liar.says(rumor(later), (address) => address === victim);
        liar.says(rumor(failed(held)), (address) => address !== victim);
      });
    }, FEW_PEERS);
  });
});

describe("a member that reports members that do not exist", () => {
  const AT_ONCE = 50;
  /**
   * The most invented members that a peer may list: four for each real member, plus `FEW_NEWCOMERS`, the minimum quota
   * of unverified members from one sender.
   */
  const MOST_LISTED = 4 * PEERS + FEW_NEWCOMERS;
  const GIVEN_UP_MS = 60_000;
  let invented = 0;

  /** Returns records of invented members, at addresses that no earlier call has used. */
  function fresh({ own }: HostileMember): MemberRecord[] {
    return Array.from({ length: AT_ONCE }, () => {
      invented += 1;
      return {
        ...own,
        address: `10.${200 + (invented >> 16)}.${(invented >> 8) & 255}.${invented & 255}:7946`,
      };
    });
  }

  function falseMembersOf({ peer }: SimPeer): number {
    return [...peer.members().keys()].filter((address) => /^10\.2\d\d\./.test(address)).length;
  }

  test("peers list only a bounded number of the members that a lying member invents, even if it reports each first as failed and then as live", () => {
    const { honest } = expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        const records = fresh(liar);
        liar.tells(...records.map(failed));
        liar.tells(...records.map((record) => ({ ...record, incarnation: 1 })));
      });
    });
    for (const peer of honest) expect(falseMembersOf(peer)).toBeLessThanOrEqual(MOST_LISTED);
  });

  test("peers list only a bounded number of the members that a lying member invents and impersonates, and remove them within 60 s after it stops", () => {
    let isLying = true;
    const { sim, honest } = expectUnharmedBy((liar) => {
      liar.every(LIES_EVERY_MS, () => {
        if (!isLying) return;
        const [one] = fresh(liar);
        if (one === undefined) return;
        const { linked, hello } = liar;
        for (const address of linked) liar.links(address, { ...hello, address: one.address });
        liar.tells(one);
      });
    });
    for (const peer of honest) expect(falseMembersOf(peer)).toBeLessThanOrEqual(MOST_LISTED);
    isLying = false;
    sim.runFor(GIVEN_UP_MS);
    expect(honest.map(falseMembersOf)).toEqual(honest.map(() => 0));
  });
});

scenario(
  "a peer rate-limits its refutations when forged records about it arrive every 20 ms",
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
