// Which replies an agent may keep, and how the primary marks them. Each change of the key then revokes them, in the
// store. `services/read-cache.ts` keeps them.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Unit } from "../batch-format.js";
import { type CommandRecord, RECORDS } from "../command-records.js";
import { firstExpiryOf } from "../data/hash.js";
import type { Keyspace } from "../data/keyspace.js";
import { MAX_PLAIN_KEY_BYTES, plainHeadKeyOf } from "../data/stored-format.js";
import { endOfPacked, packOne, unpackOne } from "../packing.js";

/** Begins a reply that the agent may keep until the primary revokes its key. */
export const GRANTED = "\x02";
const MAX_CACHED_BYTES = 256 * 1_024;

/** A longer lifetime revokes nothing, so no reply may depend on it. TOUCH is sent for its effect. */
const NEVER_CACHED = /ttl$|expiretime$|^touch$/;

/** For each read whose reply depends only on its keys' contents, the most words with which it names only one key. */
const MOST_WORDS = new Map<string, number>();
for (const { name, access, flags, tips, keySpecs } of RECORDS.values()) {
  const [spec, ...others] = keySpecs;
  const isPure = access === "read" && flags.has("readonly") && !NEVER_CACHED.test(name);
  if (!isPure || tips.includes("nondeterministic_output") || others.length > 0) continue;
  if (spec?.begin.type === "index" && spec.begin.index === 1 && spec.find.type === "range")
    MOST_WORDS.set(name, spec.find.lastkey === 0 ? 64 : 2);
}

/** If so, the key is the second word. */
export function isCacheable({ name, access }: CommandRecord, words: readonly string[]): boolean {
  const mostWords = access === "read" ? (MOST_WORDS.get(name) ?? 0) : 0;
  return words.length <= mostWords && (words[1] as string).length <= MAX_PLAIN_KEY_BYTES;
}

interface Grant {
  readonly reply: string;
  readonly keyExists: boolean;
  /** The time until the key or one of its fields expires. */
  readonly lifetimeMs: number;
}

function encodeGrant({ reply, keyExists, lifetimeMs }: Grant): string {
  const lifetime = lifetimeMs === Infinity ? "" : String(lifetimeMs);
  return GRANTED + Number(keyExists) + packOne(lifetime) + reply;
}

export function decodeGrant(text: string): Grant {
  const lifetimeMs = Number(unpackOne(text, 2) || Infinity);
  return { reply: text.slice(endOfPacked(text, 2)), keyExists: text[1] === "1", lifetimeMs };
}

/** Returns the reply to a cacheable unit, marked as granted if the agent may keep it. */
export function granted(view: AtomicView, keyspace: Keyspace, unit: Unit, reply: string): string {
  const { database, words } = unit;
  const key = words[1] as string;
  const isSmall = words.reduce((sum, word) => sum + word.length, reply.length) <= MAX_CACHED_BYTES;
  if (reply[0] === "-" || !isSmall || !view.grant(plainHeadKeyOf(database, key))) return reply;
  const value = keyspace.lastFound ?? keyspace.peek(database, key);
  const fieldEndsAtMs = Number((value && firstExpiryOf(value)) ?? Infinity);
  const endsAtMs = Math.min(Number(value?.expiresAtMs ?? Infinity), fieldEndsAtMs);
  return encodeGrant({
    reply,
    keyExists: value !== undefined,
    lifetimeMs: endsAtMs - keyspace.nowMs,
  });
}
