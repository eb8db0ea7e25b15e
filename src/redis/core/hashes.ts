// The commands for hashes.

import { type Cell, type KeyCommands, read, write } from "./cell.js";
import { randomPairs, removeNames, scanItems } from "./collections.js";
import { floatSum, integerOf, integerSum } from "./numbers.js";
import { failArity, flatten, OK, pairsOf } from "./replies.js";

/** Sets fields, and returns how many of them are new. */
function setFields(cell: Cell, words: readonly string[]): number {
  if (words.length % 2 === 1) failArity("hset");
  return cell.edit("hash", (hash) => {
    const before = hash.size;
    for (const [field, value] of pairsOf(words)) hash.set(field, value);
    return hash.size - before;
  });
}

export const HASH_COMMANDS: KeyCommands = {
  hget: read(3, (cell, [field]) => cell.read("hash").get(field) ?? null),
  hmget: read(-3, (cell, fields) => fields.map((field) => cell.read("hash").get(field) ?? null)),
  hgetall: read(2, (cell) => ({ type: "map", items: flatten(cell.read("hash")) })),
  hkeys: read(2, (cell) => [...cell.read("hash").keys()]),
  hvals: read(2, (cell) => [...cell.read("hash").values()]),
  hlen: read(2, (cell) => cell.read("hash").size),
  hexists: read(3, (cell, [field]) => Number(cell.read("hash").has(field))),
  hstrlen: read(3, (cell, [field]) => cell.read("hash").get(field)?.length ?? 0),
  hscan: read(-3, (cell, args) => scanItems(args, () => [...cell.read("hash")])),
  hrandfield: read(-2, (cell, args) =>
    randomPairs(cell, args, "withvalues", () => cell.read("hash")),
  ),
  hset: write(-4, setFields),
  hmset: write(-4, (cell, args) => {
    setFields(cell, args);
    return OK;
  }),
  hsetnx: write(4, (cell, args) => (cell.read("hash").has(args[0]) ? 0 : setFields(cell, args))),
  hdel: write(-3, (cell, fields) => removeNames(cell, "hash", fields)),
  hincrby: write(4, (cell, [field, given]) => {
    const amount = integerOf(given);
    const old = integerOf(cell.read("hash").get(field) ?? "0", "hash value is not an integer");
    const sum = integerSum(old, amount);
    setFields(cell, [field, String(sum)]);
    return sum;
  }),
  hincrbyfloat: write(4, (cell, [field, amount]) => {
    // An invalid or infinite amount is reported before a wrong type.
    floatSum("0", amount);
    const sum = floatSum(cell.read("hash").get(field) ?? "0", amount);
    setFields(cell, [field, sum]);
    return sum;
  }),
};
