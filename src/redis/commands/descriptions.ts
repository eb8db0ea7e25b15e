// The entries of COMMAND, from which clients learn where a command's keys are.

import type { PrimaryCommand } from "../core/commands/command-table.js";
import type { Reply } from "../core/replies.js";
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

/** The ACL categories, the tips and the key specifications stay empty, because there are no ACLs and no shards. */
export function descriptionOf(
  command: AgentCommand | PrimaryCommand | { name: string; arity: number },
  subcommands: readonly Reply[] = [],
): Reply {
  const { name, arity } = command;
  const at = name.includes("|") ? 2 : 1;
  const usual: Positions = "access" in command ? [at, at, 1] : NO_KEYS;
  const positions = POSITIONS.find(([pattern]) => pattern.test(name))?.[1] ?? usual;
  const flags = [
    ...("access" in command ? FLAGS[command.access] : []),
    ...(MOVABLE.test(name) ? ["movablekeys"] : []),
  ];
  const items = flags.map((text): Reply => ({ type: "status", text }));
  return [name, arity, { type: "set", items }, ...positions, NONE, NONE, NONE, subcommands];
}
