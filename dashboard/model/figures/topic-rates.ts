// Computes message rates from two consecutive readings of the agent's message counts.

import type { TopicStats } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

/** The message counts of all topics at one point in time. */
export interface TopicReading {
  readonly atMs: number;
  readonly topics: readonly Pick<TopicStats, "name" | "messages">[];
}

/** Messages per second by topic. A topic has no rate when it is new, or when its count fell. */
export function topicRates(
  before: TopicReading | undefined,
  now: TopicReading,
): ReadonlyMap<string, number> {
  const rates = new Map<string, number>();
  if (before === undefined || now.atMs <= before.atMs) return rates;
  const seconds = (now.atMs - before.atMs) / 1_000;
  const counts = new Map(before.topics.map(({ name, messages }) => [name, messages]));
  for (const { name, messages } of now.topics) {
    const earlier = counts.get(name);
    if (earlier !== undefined && earlier <= messages)
      rates.set(name, (messages - earlier) / seconds);
  }
  return rates;
}
