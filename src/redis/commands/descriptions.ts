// The entries of COMMAND, from which clients learn where a command's keys are.

import type { Words } from "../clients/services.js";
import type { PrimaryCommand } from "../core/commands/command-table.js";
import { integerIn } from "../core/numbers.js";
import { fail, hasArity, type Reply } from "../core/replies.js";
import type { AgentCommand } from "./agent-command.js";

type Positions = readonly [first: number, last: number, step: number];

const NO_KEYS: Positions = [0, 0, 0];
/** The commands whose keys are found only by parsing their arguments. */
const MOVABLE = /^(b?[lz]mpop|[sz]intercard|zdiff|zinter|zunion|xread(group)?|eval.*)$/;
/** Any other command of the primary has one key, its first argument. */
const POSITIONS: readonly (readonly [RegExp, Positions])[] = [
  [MOVABLE, NO_KEYS],
  [/^(dbsize|flush.*|keys|randomkey|scan|swapdb|time|select|publish|script\|.*|.*help)$/, NO_KEYS],
  [/^(copy|rename(nx)?|lcs|(s|l|bl)move|b?rpoplpush|zrangestore)$/, [1, 2, 1]],
  [/^(del|exists|touch|unlink|mget|watch|s(diff|inter|union)(store)?)$/, [1, -1, 1]],
  [/^s(un)?subscribe$/, [1, -1, 1]],
  [/^mset/, [1, -1, 2]],
  [/^bitop$/, [2, -1, 1]],
  [/^(b[lr]pop|bzpop.*)$/, [1, -2, 1]],
];
const FLAGS = { read: ["readonly"], write: ["write"], grow: ["write", "denyoom"] };
const NONE: Reply = { type: "set", items: [] };

function positionsOf(command: { readonly name: string }): Positions {
  const { name } = command;
  const at = name.includes("|") ? 2 : 1;
  const usual: Positions = "access" in command ? [at, at, 1] : NO_KEYS;
  return POSITIONS.find(([pattern]) => pattern.test(name))?.[1] ?? usual;
}

/** The reply to COMMAND GETKEYS. */
export function keysIn(command: AgentCommand | PrimaryCommand, words: Words): string[] {
  const { name, arity } = command;
  const [first, last, step] = positionsOf(command);
  if (first === 0 && !MOVABLE.test(name)) fail("The command has no key arguments");
  if (!hasArity(arity, words.length)) fail("Invalid number of arguments specified for command");
  const fixed = words.slice(first, last === -1 ? words.length : last + 1);
  const keys = first === 0 ? [] : fixed.filter((_, index) => index % step === 0);
  return keys.concat(movableKeysIn(name, words) ?? fail("Invalid arguments specified for command"));
}

/** Returns undefined if the words are malformed. */
function movableKeysIn(name: string, words: Words): Words | undefined {
  const options = words.map((word) => word.toLowerCase());
  if (name === "sort") {
    const at = options.findLastIndex(
      (option, index) =>
        option === "store" && index > 1 && !/^(by|get)$/.test(options[index - 1] ?? ""),
    );
    return at < 0 ? [] : words.slice(at + 1, at + 2);
  }
  if (name.startsWith("xread")) {
    const start = options.indexOf("streams", name === "xread" ? 1 : 4) + 1;
    return start === 0 ? undefined : words.slice(start, (start + words.length) / 2);
  }
  if (!MOVABLE.test(name) && !/^z(diff|inter|union)store$/.test(name)) return [];
  const start = /^(b|eval)|store$/.test(name) ? 3 : 2;
  const end = start + Number(integerIn(words[start - 1] ?? ""));
  return end >= start && end <= words.length ? words.slice(start, end) : undefined;
}

/** The ACL categories, the tips and the key specifications stay empty, because there are no ACLs and no shards. */
export function descriptionOf(
  command: AgentCommand | PrimaryCommand | { name: string; arity: number },
  subcommands: readonly Reply[] = [],
): Reply {
  const { name, arity } = command;
  const positions = positionsOf(command);
  const flags = [
    ...("access" in command ? FLAGS[command.access] : []),
    ...(MOVABLE.test(name) ? ["movablekeys"] : []),
  ];
  const items = flags.map((text): Reply => ({ type: "status", text }));
  return [name, arity, { type: "set", items }, ...positions, NONE, NONE, NONE, subcommands];
}
