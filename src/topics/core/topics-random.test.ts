// A randomized test. Whatever happens to links and peers, a subscriber that keeps running gets every message once and
// in order, or a gap that states exactly how many messages are missing.

import { expect } from "vitest";
import { heardBy, MessagesNet } from "../../../test/support/messages-net.js";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { testEach } from "../../../test/support/test-sets.js";
import { PUBLISHER_RELINK_MS } from "./model/topic-timing.js";

const RUNS = Number(process.env["TOPIC_RUNS"] ?? 25);
const FIRST = Number(process.env["TOPIC_FIRST"] ?? 1);
const NODES = 8;

/**
 * Counts one publisher's messages that a subscriber received or was told it missed. Adds any message that is out of
 * sequence to `problems`.
 */
function countOf(heard: readonly string[], publisher: string, problems: string[]): number {
  let count = 0;
  for (const text of heard) {
    const [name, missed] = text.split("!");
    if (missed !== undefined) {
      if (name === publisher) count += Number(missed);
      continue;
    }
    const [from, sequence] = text.split("#");
    if (from !== publisher) continue;
    count += 1;
    if (Number(sequence) !== count) {
      problems.push(`${text} came as number ${count}`);
      count = Number(sequence);
    }
  }
  return count;
}

function run(seed: number): string[] {
  const random = seededRandom(seed);
  const pick = (end: number): number => Math.floor(random() * end);
  const net = new MessagesNet(NODES, "overlay", { seed, loss: random() < 0.5 ? 0.25 : 0 });
  const messages = 2 + pick(60);
  const retention = { messages, bytes: 1_000_000, forMs: 5_000 + pick(100_000) };
  const published = new Array<number>(NODES).fill(0);
  // The last node crashes now and then, and neither publishes nor subscribes.
  const lasting = NODES - 1;
  const readers = Array.from({ length: lasting }, (_, index) => net.subscribe(index));
  // Wait before publishing, because a peer that has just joined cannot distinguish lost messages from messages
  // published before it joined.
  net.run(1_000);
  for (let step = 0; step < 60; step += 1) {
    const kind = random();
    const index = pick(lasting);
    if (kind < 0.5) {
      for (let left = 1 + pick(20); left > 0; left -= 1) {
        published[index] = (published[index] ?? 0) + 1;
        net.publish(index, `n${index}#${published[index]}`, retention);
        if (random() < 0.3) net.run(random() * 3);
      }
    } else if (kind < 0.65) {
      const linked = [...net.nodes[index].pipes.keys()];
      net.cut(index, linked[pick(linked.length)]);
    } else if (kind < 0.85) net.link(index, pick(NODES));
    else if (kind < 0.9) net.split((at) => at < index);
    else if (!net.nodes[lasting].isUp) net.restart(lasting);
    else if (kind < 0.93) net.crash(lasting);
    net.run(random() < 0.1 ? random() * 20_000 : random() * 50);
  }
  for (let index = 1; index < lasting; index += 1) net.link(index, index - 1);
  net.run(PUBLISHER_RELINK_MS + 5_000);
  const problems: string[] = [];
  for (const [index, reader] of readers.entries()) {
    const heard = heardBy(reader);
    for (const [from, count] of published.entries()) {
      const before = problems.length;
      const total = countOf(heard, `n${from}`, problems);
      if (total !== count) problems.push(`${total} of ${count} of n${from}`);
      if (problems.length > before) problems.push(`(heard by n${index} of n${from})`);
    }
  }
  return problems;
}

testEach({ quick: [2], slow: [RUNS] })(
  "a subscriber receives each topic message in order, or a gap with the exact number of lost messages, under random link cuts, splits and crashes (%i runs)",
  (runs) => {
    for (let seed = FIRST; seed < FIRST + runs; seed += 1) {
      const problems = run(seed);
      expect(problems.slice(0, 6), `seed ${seed}`).toEqual([]);
    }
  },
);
