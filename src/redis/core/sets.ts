// The commands for sets.

import { type KeyCommands, read, write } from "./cell.js";
import { removeNames, sample, scanItems, signedCountOf } from "./collections.js";
import { countOf } from "./numbers.js";
import { failSyntax } from "./replies.js";

export const SET_COMMANDS: KeyCommands = {
  smembers: read(2, (cell) => ({ type: "set", items: [...cell.read("set")] })),
  scard: read(2, (cell) => cell.read("set").size),
  sismember: read(3, (cell, [member]) => Number(cell.read("set").has(member))),
  smismember: read(-3, (cell, members) =>
    members.map((member) => Number(cell.read("set").has(member))),
  ),
  sscan: read(-3, (cell, args) =>
    scanItems(args, () => Array.from(cell.read("set"), (member) => [member])),
  ),
  srandmember: read(-2, (cell, [given, ...extra]: readonly string[]) => {
    if (extra.length > 0) failSyntax();
    const count = signedCountOf(given ?? "1");
    const members = sample(cell, cell.read("set"), count);
    return given === undefined ? (members[0] ?? null) : members;
  }),
  sadd: write(-3, (cell, members) => {
    const before = cell.read("set");
    const size = before.size;
    if (members.every((member) => before.has(member))) return 0;
    return cell.edit("set", (set) => {
      for (const member of members) set.add(member);
      return set.size - size;
    });
  }),
  srem: write(-3, (cell, members) => removeNames(cell, "set", members)),
  spop: write(-2, (cell, [given, ...extra]: readonly string[]) => {
    if (extra.length > 0) failSyntax();
    const count = countOf(given ?? "1");
    const items = sample(cell, cell.read("set"), count);
    removeNames(cell, "set", items);
    return given === undefined ? (items[0] ?? null) : { type: "set", items };
  }),
};
