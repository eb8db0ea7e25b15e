// What rest, mass changes and overload cost, in virtual time.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const sum = (sim: Simulator, counter: "dials" | "messagesSent"): number =>
  sim.peers.reduce((total, { counters }) => total + counters[counter], 0);

function settled(peers: number, options = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged", ...options });
  sim.runFor(20_000);
  return sim;
}

test.each(["its opener", "the other end"])("an idle link stays while %s keeps it", (who) => {
  const sim = settled(16);
  const [opener, ...others] = sim.peers;
  const [meshOf, linked] = [({ peer }) => peer.runtime.mesh, opener.peer.links()];
  const other = others.find((each) => linked.every(({ address }) => address !== each.address));
  const [keeper, kept] = who === "its opener" ? [opener, other] : [other, opener];
  const { links } = meshOf(keeper).context;
  opener.native.findDialect(other.address, false, opener.host.monotonicMs());
  sim.runFor(2_000);
  const link = links.to(kept.address);
  meshOf(keeper).run((now) => links.want(kept.address, now, "keeping"));
  sim.runFor(400_000);
  expect(links.to(kept.address).linkId).toBe(link.linkId);
  links.release(kept.address, "keeping");
  expect(sim.runUntil(() => !links.to(kept.address), { withinMs: 900_000 })).toBeDefined();
});
