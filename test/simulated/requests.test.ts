// Tests requests to one member and to all members (`ask`) that are relayed through other members.

import type { QuestionReply } from "gossip";
import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { firstQuick, testEach } from "../support/test-sets.js";
import { cluster } from "./support/cluster.js";

const SEEDS = [1, 2, 3, 4, 5];
/** Seeds, each with a cluster size. Among 16 peers, some pairs already have no link. */
const CLUSTERS = { quick: [[1, 16]], slow: [1, 2, 3].map((seed) => [seed, 60]) };

testEach(firstQuick(SEEDS))(
  "requests between two peers that cannot reach each other are relayed by a third member (seed %i)",
  async (seed) => {
    const sim = cluster(seed, 4);
    const [one, other] = [sim.peer(0), sim.peer(1)];
    let runs = 0;
    other.peer.handle("count", {}, () => ++runs);
    sim.partition([one], [other]);
    const answers: unknown[] = [];
    for (let second = 0; second < 30; second += 1) {
      const answer = one.peer.request(other.address, "count", "", { timeoutMs: 15_000 });
      answers.push(answer.catch((error) => error.reason));
      await sim.runForAsync(1_000);
    }
    await sim.runForAsync(15_000);
    expect(await Promise.all(answers)).toEqual(answers.map((_, index) => index + 1));
    expect(runs).toBe(30);
  },
);

/** Starts a cluster in which each member answers after `takesMs`, and counts how often its handler runs. */
async function answering(seed: number, peers: number, takesMs: number) {
  const sim = new Simulator({ seed, peers, start: "converged" });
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

/**
 * Sends a request to all members with `peer.ask`, and calls `meanwhile` while the request is in flight. Returns the
 * replies by address.
 */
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

describe("a question to all members", () => {
  testEach(CLUSTERS)(
    "`peer.ask` to all members is answered exactly once by each member, even if connections are reset (seed %i, %i peers)",
    async (seed, peers) => {
      const { sim, runs } = await answering(seed, peers, 50);
      const replies = await askAll(sim, () => {
        for (const peer of sim.peers.slice(5, 25)) sim.resetConnections(peer);
      });
      const answers = [...replies.values()].map(
        (reply) => reply.type === "answered" && reply.value,
      );
      expect(answers.sort()).toEqual(sim.peers.map(({ address }) => address).sort());
      expect([...runs.values()]).toEqual(Array.from({ length: peers }, () => 1));
    },
  );

  testEach(CLUSTERS)(
    "`peer.ask` to all members completes with a member-failed reply for each member that crashes before answering (seed %i, %i peers)",
    async (seed, peers) => {
      const { sim, runs } = await answering(seed, peers, 50);
      const victims = sim.peers.slice(10, 15);
      const replies = await askAll(sim, () => {
        for (const victim of victims) sim.crash(victim);
      });
      expect(replies.size).toBe(peers);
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

test("a peer that asks itself gets bytes that share no buffer with other requests", async () => {
  const sim = cluster(1, 1);
  const { peer } = sim.peer(0);
  const buffers = [];
  peer.handle("echo", {}, (bytes) => {
    buffers.push(bytes.buffer);
    return bytes;
  });
  const answer = peer.request(peer.address, "echo", new Uint8Array(100));
  await sim.runForAsync(100);
  expect([...buffers, (await answer).buffer].map(({ byteLength }) => byteLength)).toEqual([
    100, 100,
  ]);
});
