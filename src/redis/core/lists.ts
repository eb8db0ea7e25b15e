// The commands for lists.

import { type Args, type Cell, type KeyCommand, type KeyCommands, read, write } from "./cell.js";
import { signedCountOf, sliceOf } from "./collections.js";
import { countOf, indexOf } from "./numbers.js";
import { fail, failArity, failSyntax, NULL_ARRAY, OK, pairsOf, type Reply } from "./replies.js";

const ITEMS_AT_ONCE = 4_096;

type End = "head" | "tail";

function push(end: End, needsList: boolean): KeyCommand {
  return write(-3, (cell, items) => {
    if (cell.read("list").length === 0 && needsList) return 0;
    return cell.edit("list", (list) => {
      // Spreading all items into one call would overflow the stack for a long command.
      for (let at = 0; at < items.length; at += ITEMS_AT_ONCE) {
        const some = items.slice(at, at + ITEMS_AT_ONCE);
        if (end === "head") list.unshift(...some.reverse());
        else list.push(...some);
      }
      return list.length;
    });
  });
}

function pop(end: End): KeyCommand {
  return write(-2, (cell, [given, ...extra]: readonly string[]) => {
    if (extra.length > 0) failArity(end === "head" ? "lpop" : "rpop");
    const count = countOf(given ?? "1");
    if (cell.read("list").length === 0) return given === undefined ? null : NULL_ARRAY;
    if (count === 0) return [];
    const items = cell.edit("list", (list) =>
      end === "head" ? list.splice(0, count) : list.splice(-count).reverse(),
    );
    return given === undefined ? (items[0] ?? null) : items;
  });
}

/** The indexes at which a list has an item, in the order of a search from one end. */
function indexesOf(list: readonly string[], item: string, from: End): number[] {
  const indexes = [...list.keys()].filter((index) => list[index] === item);
  return from === "head" ? indexes : indexes.reverse();
}

function position(cell: Cell, [item, ...words]: Args): Reply {
  let [rank, maxLength] = [1, 0];
  let count: number | undefined;
  if (words.length % 2 === 1) failSyntax();
  for (const [given, value] of pairsOf(words)) {
    const option = given.toLowerCase();
    if (option === "rank") rank = signedCountOf(value) || fail("RANK can't be zero");
    else if (option === "count") count = countOf(value);
    else if (option === "maxlen") maxLength = countOf(value);
    else failSyntax();
  }
  const list = cell.read("list");
  const isNear = (index: number): boolean =>
    (rank > 0 ? index : list.length - 1 - index) < (maxLength || Infinity);
  const indexes = indexesOf(list, item, rank > 0 ? "head" : "tail");
  const found = indexes.filter(isNear).slice(Math.abs(rank) - 1);
  return count === undefined ? (found[0] ?? null) : found.slice(0, count || Infinity);
}

export const LIST_COMMANDS: KeyCommands = {
  llen: read(2, (cell) => cell.read("list").length),
  lindex: read(3, (cell, [index]) => {
    const list = cell.read("list");
    return cell.exists ? (list.at(indexOf(index)) ?? null) : null;
  }),
  lrange: read(4, (cell, args) => {
    const [start, end] = [indexOf(args[0]), indexOf(args[1])];
    const list = cell.read("list");
    return list.slice(...sliceOf(start, end, list.length));
  }),
  lpos: read(-3, position),
  lpush: push("head", false),
  rpush: push("tail", false),
  lpushx: push("head", true),
  rpushx: push("tail", true),
  lpop: pop("head"),
  rpop: pop("tail"),
  lset: write(4, (cell, [given, item]) => {
    const before = cell.read("list");
    const index = cell.exists ? indexOf(given) : fail("no such key");
    if (before.at(index) === undefined) fail("index out of range");
    cell.edit("list", (list) => list.splice(index, 1, item));
    return OK;
  }),
  linsert: write(5, (cell, [side, pivot, item]) => {
    const offset = ["before", "after"].indexOf(side.toLowerCase());
    if (offset < 0) failSyntax();
    const index = cell.read("list").indexOf(pivot);
    if (index < 0) return cell.exists ? -1 : 0;
    cell.edit("list", (list) => list.splice(index + offset, 0, item));
    return cell.read("list").length;
  }),
  lrem: write(4, (cell, [given, item]) => {
    const count = indexOf(given);
    const indexes = indexesOf(cell.read("list"), item, count < 0 ? "tail" : "head");
    const removed = new Set(indexes.slice(0, Math.abs(count) || Infinity));
    if (removed.size === 0) return 0;
    cell.edit("list", (list) => {
      for (const [index, each] of list.splice(0).entries())
        if (!removed.has(index)) list.push(each);
    });
    return removed.size;
  }),
  ltrim: write(4, (cell, args) => {
    const [start, end] = [indexOf(args[0]), indexOf(args[1])];
    const [from, to] = sliceOf(start, end, cell.read("list").length);
    if (!cell.exists) return OK;
    cell.edit("list", (list) => {
      list.splice(to);
      list.splice(0, from);
    });
    return OK;
  }),
};
