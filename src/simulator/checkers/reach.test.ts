import { expect, test } from "vitest";
import { forkRandom } from "../world/random.js";
import { Simulator } from "../world/simulator.js";
import { Reach } from "./reach.js";

test("the simulator's Reach tracker does not count a process as healthy while its messages are queued on a slow link", () => {
  const sim = new Simulator({ seed: 1, peers: 2 });
  sim.runFor(1_000);
  const [peer, reach] = [sim.peer(0), new Reach(sim)];
  expect(reach.wasSound(peer, 0)).toBe(true);
  const random = forkRandom(1, "text");
  const text = Array.from({ length: 1_000 }, () => random().toString(36).slice(2)).join("");
  sim.narrow(peer, 7);
  peer.peer.setInfo({ name: "large", metadata: { text } });
  sim.runFor(50);
  expect(reach.wasSound(peer, 0)).toBe(false);
  sim.runFor(5_000);
  expect(reach.wasSound(peer, 0)).toBe(true);
});
