// The commands that are refused while an agent of release 0.12.0 holds the keys. As the primary, that agent would give
// wrong replies to them, and would let fields outlive their lifetimes. It answers the other new options with errors.

import { type CommandRecord, RECORDS } from "./command-records.js";
import { Refusal } from "./replies.js";

const NEW_CATEGORIES = ["geo", "hyperloglog"];
const NEW_NAMES = new Set<string>([
  ...RECORDS.values()
    .filter(({ categories }) => categories.some((each) => NEW_CATEGORIES.includes(each)))
    .map(({ name }) => name),
  ...["delifeq", "msetex", "hgetdel", "hgetex", "hsetex", "hpersist", "httl", "hpttl"],
  ...["hexpire", "hpexpire", "hexpireat", "hpexpireat", "hexpiretime", "hpexpiretime"],
]);

export function isNewCommand({ name }: CommandRecord, wordCount: number): boolean {
  return NEW_NAMES.has(name) || (wordCount > 3 && (name === "zrank" || name === "zrevrank"));
}

export function olderAgentRefusal(what: string): Refusal {
  return new Refusal(`${what} beside an agent of release 0.12.0`, "finish the upgrade");
}
