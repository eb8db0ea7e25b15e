// Lets an agent keep the reply to a read of one key. Each change of the key then revokes it, in the store.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Unit } from "../batch-format.js";
import { encodeGrant, MAX_CACHED_BYTES } from "../cached-reads.js";
import { firstExpiryOf } from "../data/hash.js";
import type { Keyspace } from "../data/keyspace.js";
import { plainHeadKeyOf } from "../data/stored-format.js";

/** Returns the reply to a cacheable unit, marked as granted if the agent may keep it. */
export function granted(view: AtomicView, keyspace: Keyspace, unit: Unit, reply: string): string {
  const { database, words } = unit;
  const key = words[1] as string;
  const isSmall = words.reduce((sum, word) => sum + word.length, reply.length) <= MAX_CACHED_BYTES;
  if (reply[0] === "-" || !isSmall || !view.grant(plainHeadKeyOf(database, key))) return reply;
  const value = keyspace.peek(database, key);
  const times = [value?.expiresAtMs, value && firstExpiryOf(value)];
  const endsAtMs = Math.min(...times.map((atMs) => Number(atMs ?? Infinity)));
  return encodeGrant({
    reply,
    keyExists: value !== undefined,
    lifetimeMs: endsAtMs - keyspace.nowMs,
  });
}
