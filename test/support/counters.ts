// Sharded counters and related assertions for the tests of shards.

import type { GossipError, Peer, ShardsOptions } from "gossip";
import { expect } from "vitest";
import { eventually } from "./eventually.js";

type Counts = Record<string, number>;

export function counters(peer: Peer, options: Partial<ShardsOptions<Counts>> = {}) {
  const errors: GossipError[] = [];
  const shards = peer.shards<Counts>("counters", {
    count: 16,
    open: (_, bytes) => (bytes === undefined ? {} : JSON.parse(Buffer.from(bytes).toString())),
    close: (counts) => Buffer.from(JSON.stringify(counts)),
    onError: (error) => errors.push(error),
    ...options,
  });
  shards.handle("add", {}, async (counts, _, { key }) => {
    await new Promise(setImmediate);
    counts[key] = (counts[key] ?? 0) + 1;
    return counts[key];
  });
  return { shards, errors };
}

export async function openAt(peer: Peer, count: number): Promise<void> {
  await eventually(() => expect(peer.stats().shardsOpen).toBe(count));
}

export const fault = (code: string, text: string) =>
  expect.objectContaining({ code, message: expect.stringContaining(text) });
