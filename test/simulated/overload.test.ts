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

/** The first members each write an entry and confirm it. */
function confirmAt(sim: Simulator, count: number): { frames: number; tookMs: number } {
  const before = sum(sim, "messagesSent");
  let confirmed = 0;
  for (const { peer } of sim.peers.slice(0, count)) {
    const { mesh, features } = peer.runtime;
    features.registry.set("t", `${sim.nowMs}`, Uint8Array.of(1));
    mesh.run((now) => features.registry.core.confirm(() => confirmed++, now));
  }
  const tookMs = sim.runUntil(() => confirmed === count, { withinMs: 5_000 });
  expect(confirmed).toBe(count);
  sim.runFor(1_000);
  return { frames: sum(sim, "messagesSent") - before, tookMs };
}

test("the confirmations of many members share frames, and a single one waits for no batch", () => {
  const sim = settled(24);
  const [many, single] = [confirmAt(sim, 24), confirmAt(sim, 1)];
  expect(many.frames).toBeLessThan(6 * single.frames);
  expect(single.tookMs).toBeLessThan(20);
});
