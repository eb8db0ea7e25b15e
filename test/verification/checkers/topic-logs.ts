// Checks that in a settled cluster all peers hold the same messages of each topic log: no copy lags, no message
// differs, and equal hashes mean equal sequence numbers. Violations are reported under the invariant `messages`.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { BatchReader } from "../../../src/topics/core/model/message-batch.js";
import { type HeldLog, hashOfLogs, keyOf } from "../../../src/topics/core/state/log-table.js";
import type { TopicLog } from "../../../src/topics/core/state/topic-log.js";

/** A peer's address and its topic logs. Each log is stored under the string that `keyOf` returns for its ID. */
interface Holder {
  readonly address: string;
  readonly logs: ReadonlyMap<string, HeldLog>;
}

/**
 * Reports each peer whose copy of a topic log lags behind the log's publisher. Logs without messages are skipped,
 * because peers forget such expired logs at different times.
 */
export function laggingLogs(peers: readonly SimPeer[]): string[] {
  const holders = peers.map(holderOf);
  const written = holders.flatMap(({ logs }) =>
    [...logs.values()].filter(({ isOwn, log }) => isOwn && log.first <= log.head),
  );
  return written.flatMap(({ id, log }) =>
    holders.flatMap(({ address, logs }) => {
      const head = logs.get(keyOf(id))?.log.head ?? 0;
      if (head === log.head) return [];
      return `${address} has ${head} of ${log.head} messages of ${id.origin} on ${id.topic}`;
    }),
  );
}

/** Reports each topic log in which a peer holds a different message than the first peer under the same message ID. */
export function differingMessages(peers: readonly SimPeer[]): string[] {
  const [first, ...others] = peers.map(holderOf);
  if (first === undefined) return [];
  return others.flatMap(({ address, logs }) =>
    [...logs.values()].flatMap(({ id, log }) => {
      const sequence = firstDifference(log, first.logs.get(keyOf(id))?.log);
      if (sequence === undefined) return [];
      return `${address} and ${first.address} differ in message ${sequence} of ${id.origin} on ${id.topic}`;
    }),
  );
}

/**
 * Reports peers whose topic logs have the same hash although they have reached different sequence numbers. Such peers
 * would never repair each other.
 */
export function misleadingHashes(peers: readonly SimPeer[]): string[] {
  const seen = new Map<number, { readonly address: string; readonly heads: string }>();
  return peers.map(holderOf).flatMap(({ address, logs }) => {
    const heads = Array.from(logs.values(), ({ id, log }) => `${log.head} ${keyOf(id)}`)
      .sort()
      .join();
    const hash = hashOfLogs(logs.values());
    const other = seen.getOrInsert(hash, { address, heads });
    return other.heads === heads
      ? []
      : `${address} and ${other.address} have one hash of different logs`;
  });
}

function holderOf({ address, topicLogs }: SimPeer): Holder {
  return { address, logs: new Map(Array.from(topicLogs, (held) => [keyOf(held.id), held])) };
}

function firstDifference(log: TopicLog, other: TopicLog | undefined): number | undefined {
  const others = messagesOf(other);
  for (const [sequence, text] of messagesOf(log))
    if ((others.get(sequence) ?? text) !== text) return sequence;
  return undefined;
}

function messagesOf(log: TopicLog | undefined): Map<number, string> {
  const messages = new Map<number, string>();
  for (const batch of log?.from(1) ?? []) {
    for (const message = new BatchReader(batch); message.advance();) {
      const { sequence, clock, encoding, payload } = message;
      messages.set(sequence, `${clock} ${encoding} ${Buffer.from(payload).toString("latin1")}`);
    }
  }
  return messages;
}
