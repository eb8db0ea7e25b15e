// Questions to all members of a simulated cluster, most of which are reached through relays.

import type { QuestionReply } from "gossip";
import { Simulator } from "gossip/simulator";
import { describe, expect, test } from "vitest";

const PEERS = 60;

/** A cluster whose members count how often they answer; `takesMs` is how long each takes. */
async function answering(seed: number, takesMs: number) {
  const sim = new Simulator({ seed, peers: PEERS, start: "converged" });
  const runs = new Map<string, number>();
  for (const { peer } of sim.peers) {
    peer.handle("who", {}, async () => {
      runs.set(peer.address, (runs.get(peer.address) ?? 0) + 1);
      await new Promise<void>((resolve) => sim.after(takesMs, resolve));
      return peer.address;
    });
  }
  await sim.runForAsync(5_000);
  return { sim, runs };
}

/** Asks all members, and calls `meanwhile` once the question is in flight. */
async function askAll(sim: Simulator, meanwhile: () => void): Promise<Map<string, QuestionReply>> {
  const replies = new Map<string, QuestionReply>();
  let isOver = false;
  const read = async (): Promise<void> => {
    for await (const reply of sim.peer(0).peer.ask("who", undefined, { timeoutMs: 60_000 })) {
      expect(replies.has(reply.from)).toBe(false);
      replies.set(reply.from, reply);
    }
    isOver = true;
  };
  const reading = read();
  await sim.runForAsync(3);
  meanwhile();
  for (let waitedMs = 0; !isOver && waitedMs < 30_000; waitedMs += 100) await sim.runForAsync(100);
  expect(isOver).toBe(true);
  await reading;
  return replies;
}

describe("a question to all", () => {
  test.each([1, 2, 3])(
    "is answered once by each member, although connections break (seed %i)",
    async (seed) => {
      const { sim, runs } = await answering(seed, 50);
      const replies = await askAll(sim, () => {
        for (const peer of sim.peers.slice(5, 25)) sim.resetConnections(peer);
      });
      const answers = [...replies.values()].map(
        (reply) => reply.type === "answered" && reply.value,
      );
      expect(answers.sort()).toEqual(sim.peers.map(({ address }) => address).sort());
      expect([...runs.values()]).toEqual(Array.from({ length: PEERS }, () => 1));
    },
  );

  test.each([1, 2, 3])(
    "reports the members that crash as failed, and ends (seed %i)",
    async (seed) => {
      const { sim, runs } = await answering(seed, 50);
      const victims = sim.peers.slice(10, 15);
      const replies = await askAll(sim, () => {
        for (const victim of victims) sim.crash(victim);
      });
      expect(replies.size).toBe(PEERS);
      const failed = [...replies.values()].filter(({ type }) => type === "failed");
      expect(failed.map(({ from }) => from).sort()).toEqual(
        victims.map(({ address }) => address).sort(),
      );
      expect(
        failed.every((reply) => reply.type === "failed" && reply.reason === "member-failed"),
      ).toBe(true);
      expect(Math.max(...runs.values())).toBe(1);
    },
  );
});
