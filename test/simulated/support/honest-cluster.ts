// Checks that the honest members of a simulated cluster still list each other, receive each other's updates and detect
// crashes while one member lies.

import { expect } from "vitest";
import { type SimPeer, Simulator } from "../../../src/simulator/index.js";
import { HonestWatch } from "../../verification/faults/honest-watch.js";
import { HostileMember } from "../../verification/faults/hostile-member.js";

/** The default cluster size, which is too large for a full mesh. */
export const PEERS = 12;
const WATCHED_MS = 8_000;
/**
 * The deadline for an update to spread or a crash to be detected. It is generous: either takes less than a second in a
 * cluster where no member lies.
 */
const WITHIN_MS = 20_000;

/** A simulated cluster in which one member, `liar`, sends false information. */
export interface BetrayedCluster {
  readonly sim: Simulator;
  readonly liar: HostileMember;
  readonly honest: readonly SimPeer[];
}

/** Makes one member of a new cluster lie, and asserts that the honest members are almost unaffected. */
export function expectUnharmedBy(
  lie: (liar: HostileMember) => void,
  peers = PEERS,
): BetrayedCluster {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  sim.runFor(2_000);
  const [owner, crashing] = [sim.peer(4), sim.peer(5)];
  const liar = new HostileMember(sim, sim.peer(2));
  const honest = sim.peers.filter((peer) => peer !== liar.peer);
  const watch = new HonestWatch(sim, honest);
  lie(liar);
  sim.runFor(WATCHED_MS);
  expect(watch.lostShare).toBeLessThan(0.01);
  owner.peer.updateInfo({ name: "still heard" });
  const isHeard = (): boolean =>
    honest.every(({ peer }) => peer.members().get(owner.address)?.info.name === "still heard");
  expect(sim.runUntil(isHeard, { withinMs: WITHIN_MS })).toBeDefined();
  sim.crash(crashing);
  const rest = honest.filter((peer) => peer !== crashing);
  const isNoticed = (): boolean => rest.every(({ peer }) => !peer.members().has(crashing.address));
  expect(sim.runUntil(isNoticed, { withinMs: WITHIN_MS })).toBeDefined();
  return { sim, liar, honest: rest };
}
