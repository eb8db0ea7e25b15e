// What `peer.owner` costs, how evenly keys spread, and whether keys move without need.

import type { Peer } from "gossip";
import { Simulator } from "gossip/simulator";
import type { Row } from "./row.js";

const KEYS = Array.from({ length: 200_000 }, (_, index) => `key-${index}`);

/** The lists are those of simulated clusters; the look-ups take real time. */
export function ownerRows(): Row[] {
  const sim = new Simulator({ seed: 1, peers: 100, start: "converged" });
  const { peer } = sim.peer(0);
  const before = ownersBy(peer);
  const counts = new Map<string | undefined, number>();
  for (const owner of before) counts.set(owner, (counts.get(owner) ?? 0) + 1);
  const smallUs = lookUpUs(peer);
  sim.crash(sim.peer(7));
  sim.expectAgreement({ withinMs: 10_000 });
  const moved = ownersBy(peer).filter(
    (owner, at) => owner !== before[at] && before[at] !== sim.peer(7).address,
  );
  const large = new Simulator({ seed: 1, peers: 1_000, start: "converged" });
  const most = Math.max(...counts.values()) / (KEYS.length / sim.peers.length);
  return [
    { what: "an owner among 100", ours: smallUs, unit: "µs", atMost: 1 },
    { what: "an owner among 1,000", ours: lookUpUs(large.peer(0).peer), unit: "µs", atMost: 10 },
    {
      what: `${KEYS.length} keys among 100: the most of one over the mean`,
      ours: most,
      atMost: 1.1,
    },
    { what: "one of 100 crashes: keys of others that move", ours: moved.length, atMost: 0 },
  ];
}

function ownersBy(peer: Peer): (string | undefined)[] {
  return KEYS.map((key) => peer.owner(key)?.address);
}

function lookUpUs(peer: Peer): number {
  ownersBy(peer);
  const startMs = performance.now();
  ownersBy(peer);
  return (1_000 * (performance.now() - startMs)) / KEYS.length;
}
