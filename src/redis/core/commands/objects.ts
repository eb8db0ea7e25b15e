// OBJECT and MEMORY USAGE, which describe how a value is kept.

import { ITEM_BYTES } from "../../../store/core/model/store-record.js";
import { lengthOf, textOf } from "../data/text.js";
import type { Value } from "../data/value.js";
import { indexOf, integerIn } from "../numbers.js";
import { fail, failSyntax, pairsOf, type Reply } from "../replies.js";
import { isCompact } from "./collections.js";
import { type Command, type Commands, read } from "./command.js";
import type { Session } from "./session.js";

const MAX_EMBEDDED_BYTES = 44;
const NO_FREQUENCY =
  "An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between " +
  "policies at runtime LRU and LFU data will take some time to adjust.";

/** Returns the encoding that Redis would choose for a new value with this content. */
function encodingOf(value: Value, db: Session): string {
  const { type } = value;
  if (type === "list") return "quicklist";
  if (type === "stream") return "stream";
  if (type === "string") {
    if (lengthOf(value) > MAX_EMBEDDED_BYTES) return "raw";
    return integerIn(textOf(value)) === undefined ? "embstr" : "int";
  }
  if (isCompact(db, value, type)) return type === "set" ? "intset" : "listpack";
  return type === "zset" ? "skiplist" : "hashtable";
}

/** Returns about the bytes that the value counts against `maxBytes`. */
export function storedBytesOf({ address, text, sequences }: Value): number {
  let bytes = ITEM_BYTES + address.key.length + text.length;
  for (const sequence of sequences)
    bytes += sequence.bytes + sequence.size + (sequence.loadedPages - 1) * ITEM_BYTES;
  return bytes;
}

function describing(arity: number, describe: (value: Value, db: Session) => Reply): Command {
  return read(arity, (db, [key]) => {
    const value = db.keyspace.peek(db.database, key);
    return value === undefined ? null : describe(value, db);
  });
}

const USAGE = describing(-3, storedBytesOf);

export const OBJECT_COMMANDS: Commands = {
  "object|encoding": describing(3, encodingOf),
  "object|freq": describing(3, () => fail(NO_FREQUENCY)),
  "object|refcount": describing(3, () => 1),
  "memory|usage": read(-3, (db, args) => {
    const words = args.slice(1);
    if (words.length % 2 === 1) failSyntax();
    for (const [option, count] of pairsOf(words))
      if (option.toLowerCase() !== "samples" || indexOf(count) < 0) failSyntax();
    return USAGE.run(db, args);
  }),
};
