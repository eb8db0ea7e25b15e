// Tests the start of a group while half of the seeds are silent, as when they name retired hosts.

import { expect, test, vi } from "vitest";
import { runCoordinator } from "../../../src/adapters/cron.js";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

function halfSilent(optionsOf = () => ({})) {
  const sim = new Simulator({ seed: 1, peers: 4, start: "stopped", optionsOf });
  const seeds = sim.peers.map(({ address }) => address);
  for (const retired of sim.peers.slice(2)) sim.killHost(retired);
  const start = (index) => {
    sim.restart(sim.peer(index), { seeds });
    return sim.peer(index).peer;
  };
  return { sim, start };
}

test("a holder takes over from holders that serve without a list, although seeds are silent", async () => {
  const { sim, start } = halfSilent((index) => ({ whenSplit: index ? "stop" : "continue" }));
  const [first, second] = [start(0), start(1)];
  await sim.runForAsync(30_000);
  const runs = [];
  const open = (peer) => {
    peer.singleton("job", () => void runs.push(peer.address));
    return peer.store("sessions");
  };
  await settle(sim, open(first).set("ada", 1));
  const store = open(second);
  await settle(sim, store.ready({ timeoutMs: 10_000 }));
  await settle(sim, first.leave());
  await sim.runForAsync(1_000);
  expect(await settle(sim, store.get("ada"))).toBe(1);
  expect(runs.at(-1)).toBe(second.address);
});

test("a peer without a logger warns once that a store or its jobs wait for silent seeds", async () => {
  const warning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const { sim, start } = halfSilent();
  const [peer] = [start(0), start(1)];
  peer.store("carts");
  const jobs = runCoordinator(peer);
  await sim.runForAsync(60_000);
  for (const key of ["report", "mail"]) expect(jobs.shouldRun(key)).toBe(false);
  expect(warning.mock.calls.map(([text]) => text)).toEqual([
    expect.stringMatching(/^store "carts" .* gossip forget /),
    expect.stringMatching(/ has stopped here, .* gossip forget /),
  ]);
});
