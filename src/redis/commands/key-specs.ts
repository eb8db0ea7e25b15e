// Where a command's keys are among its words, and what it does to them, as in Redis's key specifications.

import type { Words } from "../clients/services.js";
import { integerIn } from "../core/numbers.js";

/** As in Redis, `last` counts from the first key, or from the end of the words if it is negative. */
export type Place =
  | { readonly type: "range"; readonly index: number; readonly last: number; readonly step: number }
  /** The word at `index` is the number of keys that follow it. */
  | { readonly type: "keynum"; readonly index: number }
  /** The keys are the first half of the words after STREAMS, which is at `index` or later. */
  | { readonly type: "streams"; readonly index: number }
  /** The keys are somewhere among the options of SORT, and have no fixed position. */
  | { readonly type: "unknown"; readonly option?: "store" };

export type KeySpec = Place & { readonly flags: readonly string[] };

const at = (index: number, last = 0, step = 1): Place => ({ type: "range", index, last, step });
const counted = (index: number): Place => ({ type: "keynum", index });

/**
 * The positions of each command's keys. The first matching pattern applies. Any other command of the primary has one
 * key, its first argument.
 */
const PLACES: readonly (readonly [RegExp, ...Place[]])[] = [
  [/^(dbsize|flush.*|keys|randomkey|scan|swapdb|time|publish|script\|.*|.*help)$/],
  [/^(copy|rename(nx)?|(s|l|bl)move|b?rpoplpush|zrangestore)$/, at(1), at(2)],
  [/^(del|exists|touch|unlink|mget|watch|s(diff|inter|union|(un)?subscribe))$/, at(1, -1)],
  [/^s(diff|inter|union)store$/, at(1), at(2, -1)],
  [/^z(diff|inter|union)store$/, at(1), counted(2)],
  [/^([lz]mpop|[sz]intercard|zdiff|zinter|zunion)$/, counted(1)],
  [/^(b[lz]mpop|eval.*)$/, counted(2)],
  [/^(b[lr]pop|bzpop.*)$/, at(1, -2)],
  [/^mset/, at(1, -1, 2)],
  [/^lcs$/, at(1, 1)],
  [/^bitop$/, at(2), at(3, -1)],
  [/^xread$/, { type: "streams", index: 1 }],
  [/^xreadgroup$/, { type: "streams", index: 4 }],
  [/^sort$/, at(1), { type: "unknown" }, { type: "unknown", option: "store" }],
  [/^sort_ro$/, at(1), { type: "unknown" }],
];

/**
 * Each command's flags, one for each of its key positions. The first matching pattern applies, and a position without
 * flags is only read.
 */
const FLAGS: readonly (readonly [RegExp, ...string[]])[] = [
  [/^(exists|touch|watch|type|hexists|sismember|.*len|[sz]card|(memory|object)\|.*)$/, "RO"],
  [/^s(publish|(un)?subscribe)$/, "not_key"],
  [/^(append|hsetnx|linsert|[lr]pushx?|sadd|xgroup\|create.*)$/, "RW insert"],
  [/^(mset|p?setex|bitop|z.*store|sdiffstore|sunionstore)$/, "OW update"],
  [/^m?setnx$/, "OW insert"],
  [/^(p?expire(at)?|persist|(hm|h|l)set|setrange|[xz]add|sinterstore)$/, "RW update"],
  [/^(xack|xclaim|xsetid|xgroup\|setid)$/, "RW update"],
  [/^([hz]?incr.*|decr.*|getset|getex|move|setbit|eval(sha)?)$/, "RW access update"],
  [/^(set|bitfield)$/, "RW access update variable_flags"],
  [/^(del|unlink)$/, "RM delete"],
  [/^([hx]del|[lsz]rem.*|[lx]trim|xautoclaim|xgroup\|de.*)$/, "RW delete"],
  [/^rename$/, "RW access delete", "OW update"],
  [/^renamenx$/, "RW access delete", "OW insert"],
  [/pop|move$|^getdel$/, "RW access delete", "RW insert"],
  [/^copy$/, "RO access", "OW update"],
  [/^sort$/, "RO access", "RO access", "OW update"],
];

export function keySpecsOf(command: { readonly name: string }): KeySpec[] {
  const { name } = command;
  const usual = "access" in command ? [at(name.includes("|") ? 2 : 1)] : [];
  const [, ...places] = PLACES.find(([pattern]) => pattern.test(name)) ?? [name, ...usual];
  const [, ...flags] = FLAGS.find(([pattern]) => pattern.test(name)) ?? [];
  return places.map((place, index) => ({
    ...place,
    flags: (flags[index] ?? "RO access").split(" "),
  }));
}

/** Returns undefined if the words are malformed. */
export function keysAt(place: Place, words: Words): Words | undefined {
  const options = words.map((word) => word.toLowerCase());
  switch (place.type) {
    case "range": {
      const { index, last, step } = place;
      const end = (last < 0 ? words.length : index) + last + 1;
      return words.slice(index, end).filter((_, offset) => offset % step === 0);
    }
    case "keynum": {
      const start = place.index + 1;
      const end = start + Number(integerIn(words[place.index] ?? ""));
      return end >= start && end <= words.length ? words.slice(start, end) : undefined;
    }
    case "streams": {
      const start = options.indexOf("streams", place.index) + 1;
      return start === 0 ? undefined : words.slice(start, (start + words.length) / 2);
    }
    case "unknown": {
      const found = options.findLastIndex(
        (option, index) =>
          option === place.option && index > 1 && !/^(by|get)$/.test(options[index - 1] ?? ""),
      );
      return found < 0 ? [] : words.slice(found + 1, found + 2);
    }
  }
}
