// Tests a member that sends forged frames, mostly about a single victim. A healthy victim must stay listed.

import { expect, test } from "vitest";
import { deadRecord, type MemberRecord } from "../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../src/membership/core/table/own-member.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { HostileMember } from "../verification/faults/hostile-member.js";

const TIMEOUT = { timeout: 60_000 };
const SAMPLE_INTERVAL_MS = 50;

interface Scene {
  readonly sim: Simulator;
  readonly liar: HostileMember;
  readonly victim: SimPeer;
  readonly honest: readonly SimPeer[];
}

function scene(peers: number): Scene {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  sim.runFor(2_000);
  const liar = new HostileMember(sim, sim.peer(2));
  const victim = sim.peer(5);
  const honest = sim.peers.filter((peer) => peer !== liar.peer && peer !== victim);
  return { sim, liar, victim, honest };
}

function linkToVictim({ liar, victim }: Scene): void {
  if (!liar.linked.includes(victim.address)) liar.links(victim.address, liar.hello);
}

function failed(record: MemberRecord): MemberRecord {
  const expiresAt = Math.ceil(record.generation / 60_000) + 1_440;
  return deadRecord(record, "failed", expiresAt);
}

/** Samples the honest peers for `forMs`, and returns the fraction of samples for which `isSo` is true. */
function shareOf({ sim, honest }: Scene, forMs: number, isSo: (peer: SimPeer) => boolean): number {
  let count = 0;
  let looks = 0;
  for (let atMs = 0; atMs < forMs; atMs += SAMPLE_INTERVAL_MS) {
    sim.runFor(SAMPLE_INTERVAL_MS);
    count += honest.filter(isSo).length;
    looks += honest.length;
  }
  return count / looks;
}

test(
  "a healthy member is unlisted less than 1% of the time while a malicious member ignores its probes and floods it with indirect-probe requests",
  TIMEOUT,
  () => {
    const it = scene(12);
    const { liar, victim } = it;
    let seq = 1;
    liar.rewrite = (frame, to) =>
      to === victim.address && frame.type === "probe-answer" ? undefined : frame;
    const toVictim = (address?: string): boolean => address === victim.address;
    liar.every(500, () => {
      linkToVictim(it);
      const { address, generation } = liar.own;
      for (const qualityCheck of [10, 0]) {
        seq += 1;
        liar.says({ type: "indirect-probe", seq, address, generation, qualityCheck }, toVictim);
      }
      const records = [wholeRecord(failed(liar.record(victim)))];
      if (seq > 20)
        liar.says({ type: "rumors", first: false, unconfirmed: false, records }, toVictim);
    });
    const isMissing = ({ peer }: SimPeer): boolean => !peer.members().has(victim.address);
    expect(shareOf(it, 30_000, isMissing)).toBeLessThan(0.01);
  },
);

test(
  "a peer keeps its own address when another member falsely claims that address in a handshake",
  TIMEOUT,
  () => {
    const it = scene(8);
    const { liar, victim } = it;
    const toVictim = (address?: string): boolean => address === victim.address;
    liar.rewrite = (frame, to) =>
      frame.type === "hello" && toVictim(to)
        ? { ...frame, address: victim.address, process: 77 }
        : frame;
    liar.every(3_000, () => liar.says({ type: "goodbye", reason: "" }, toVictim));
    const isMissing = ({ peer }: SimPeer): boolean => !peer.members().has(victim.address);
    expect(shareOf(it, 40_000, isMissing)).toBe(0);
    expect(victim.native?.hasYielded).toBe(false);
  },
);

test(
  "a flood of forged tombstones does not stop the halves of a split cluster from merging after the network heals",
  TIMEOUT,
  () => {
    const { sim, liar } = scene(8);
    const expiresAt = Math.ceil(liar.own.generation / 600_000) * 10 + 59 * 1_440;
    for (let batch = 0; batch < 5; batch += 1) {
      const records = Array.from({ length: 250 }, (_, index) => {
        return { ...failed(liar.own), address: `10.77.${batch}.${index}:7946`, expiresAt };
      });
      liar.tells(...records);
      sim.runFor(300);
    }
    const halves = [0, 1].map((rest) => sim.peers.filter((_, index) => index % 2 === rest));
    sim.partition(halves[0] ?? [], halves[1] ?? []);
    sim.runFor(40_000);
    expect(sim.peers.map((peer) => peer.listSize)).toEqual(sim.peers.map(() => 4));
    sim.heal();
    sim.runFor(20_000);
    expect(sim.peers.map((peer) => peer.listSize)).toEqual(sim.peers.map(() => 8));
  },
);

test.each([true, false])(
  "a peer forwards a failure report about an already removed member with the report's `unconfirmed` flag (%s) unchanged",
  (unconfirmed) => {
    const { sim, liar, victim, honest } = scene(24);
    sim.crash(victim);
    sim.runFor(5_000);
    const forwarded = new Set<boolean>();
    for (const peer of honest) {
      new HostileMember(sim, peer).rewrite = (frame) => {
        if (frame.type === "rumors") forwarded.add(frame.unconfirmed);
        return frame;
      };
    }
    const records = [wholeRecord({ ...liar.record(victim), incarnation: 1 })];
    liar.says({ type: "rumors", records, first: true, unconfirmed });
    sim.runFor(500);
    expect([...forwarded]).toEqual([unconfirmed]);
  },
);
