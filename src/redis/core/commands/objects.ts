// OBJECT and MEMORY USAGE, which describe how a value is kept.

import { ITEM_BYTES } from "../../../store/core/model/store-record.js";
import { hasLifetimes } from "../data/hash.js";
import { lengthOf, textOf } from "../data/text.js";
import type { Value } from "../data/value.js";
import { indexOf, integerIn } from "../numbers.js";
import { fail, failSyntax, pairsOf, type Reply } from "../replies.js";
import { compactEncodingOf } from "./collections.js";
import type { Commands, Run } from "./command.js";
import type { Session } from "./session.js";

/** Valkey embeds a string if it has at most this many bytes together with its key and its expiry time. */
const MAX_EMBEDDED_BYTES = 113;
/** The size of a list's node under `list-max-listpack-size -1`. Each lower setting doubles it. */
const NODE_BYTES = 4_096;
const NO_FREQUENCY =
  "An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between " +
  "policies at runtime LRU and LFU data will take some time to adjust.";

/** Returns the encoding that Redis would choose for a new value with this content. */
function encodingOf(value: Value, db: Session): string {
  const { type } = value;
  if (type === "list") return fitsOneNode(value, db) ? "listpack" : "quicklist";
  if (type === "stream") return "stream";
  if (type === "string") {
    const length = lengthOf(value);
    if (length <= 20 && integerIn(textOf(value)) !== undefined) return "int";
    const bytes = length + value.address.key.length + (value.expiresAtMs === undefined ? 0 : 8);
    return bytes > MAX_EMBEDDED_BYTES ? "raw" : "embstr";
  }
  if (hasLifetimes(value)) return "hashtable";
  return compactEncodingOf(db, value, type) ?? (type === "zset" ? "skiplist" : "hashtable");
}

function fitsOneNode(list: Value, db: Session): boolean {
  const setting = db.host.thresholds["list-max-listpack-size"];
  const maxBytes = NODE_BYTES << (setting < 0 ? Math.min(4, -1 - setting) : 1);
  if (list.size > (setting < 0 ? maxBytes : Math.max(1, setting))) return false;
  return list.sequence(0).bytes + 2 * list.size <= maxBytes;
}

/** Returns about the bytes that the value counts against `maxBytes`. */
export function storedBytesOf({ address, text, sequences }: Value): number {
  let bytes = ITEM_BYTES + address.key.length + text.length;
  for (const sequence of sequences)
    bytes += sequence.bytes + sequence.size + (sequence.loadedPages - 1) * ITEM_BYTES;
  return bytes;
}

function describing(describe: (value: Value, db: Session) => Reply): Run {
  return (db, [key]) => {
    const value = db.keyspace.peek(db.database, key);
    return value === undefined ? null : describe(value, db);
  };
}

const USAGE = describing(storedBytesOf);

export const OBJECT_COMMANDS: Commands = {
  "object|encoding": describing(encodingOf),
  "object|freq": describing(() => fail(NO_FREQUENCY)),
  "object|refcount": describing(() => 1),
  "memory|usage": (db, args) => {
    const words = args.slice(1);
    if (words.length % 2 === 1) failSyntax();
    for (const [option, count] of pairsOf(words))
      if (option.toLowerCase() !== "samples" || indexOf(count) < 0) failSyntax();
    return USAGE(db, args);
  },
};
