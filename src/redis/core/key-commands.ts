// The commands that name keys, each split into parts that touch one key.

import type { Args, KeyCommand, KeyCommands } from "./cell.js";
import { read } from "./cell.js";
import { HASH_COMMANDS } from "./hashes.js";
import { DELETE, EXISTS, LIFETIME_COMMANDS } from "./lifetimes.js";
import { LIST_COMMANDS } from "./lists.js";
import { ErrorReply, failArity, OK, pairsOf, type Reply } from "./replies.js";
import { SET_COMMANDS } from "./sets.js";
import { SORTED_SET_COMMANDS } from "./sorted-sets.js";
import { SET, STRING_COMMANDS } from "./strings.js";

/** The work of a command on one key. */
export interface Part {
  readonly database: number;
  readonly key: string;
  readonly command: KeyCommand;
  readonly args: Args;
}

export interface Plan {
  readonly parts: readonly Part[];
  /** Makes the command's reply from the replies of its parts. */
  readonly combine: (replies: readonly Reply[]) => Reply;
}

export interface PlannedCommand {
  /** The number of words, including the command's name. As in Redis, -n means at least n. */
  readonly arity: number;
  readonly takesSeveralKeys?: boolean;
  readonly plan: (database: number, words: readonly string[]) => Plan;
}

export function planOf(part: Part): Plan {
  return { parts: [part], combine: firstOf };
}

export function partOf(
  database: number,
  key: string,
  command: KeyCommand,
  args: readonly string[] = [],
): Part {
  return { database, key, command, args: args as Args };
}

export function checkArity(name: string, arity: number, words: readonly string[]): void {
  if (arity < 0 ? words.length < -arity : words.length !== arity) failArity(name);
}

function firstOf([reply = null]: readonly Reply[]): Reply {
  return reply;
}

function errorIn(replies: readonly Reply[]): Reply | undefined {
  return replies.find((reply) => reply instanceof ErrorReply);
}

function sumOf(replies: readonly Reply[]): Reply {
  return errorIn(replies) ?? replies.filter((count) => count === 1).length;
}

function forOneKey(commands: KeyCommands): Record<string, PlannedCommand> {
  const entries = Object.entries(commands).map(([name, command]): [string, PlannedCommand] => {
    const plan: PlannedCommand["plan"] = (database, words) =>
      planOf(partOf(database, words[1] ?? "", command, words.slice(2)));
    return [name, { arity: command.arity, plan }];
  });
  return Object.fromEntries(entries);
}

function forEachKey(command: KeyCommand, combine: Plan["combine"]): PlannedCommand {
  const plan: PlannedCommand["plan"] = (database, words) => ({
    parts: words.slice(1).map((key) => partOf(database, key, command)),
    combine,
  });
  return { arity: -2, takesSeveralKeys: true, plan };
}

const MGET = forEachKey(
  read(2, ({ value }) => (typeof value === "string" ? value : null)),
  (replies) => errorIn(replies) ?? replies,
);

const MSET: PlannedCommand = {
  arity: -3,
  takesSeveralKeys: true,
  plan(database, words) {
    if (words.length % 2 === 0) failArity("mset");
    const parts = pairsOf(words.slice(1)).map(([key, text]) => partOf(database, key, SET, [text]));
    return { parts, combine: (replies) => errorIn(replies) ?? OK };
  },
};

/** The commands by group, as the guide lists them. */
export const KEY_COMMAND_GROUPS = {
  keys: {
    del: forEachKey(DELETE, sumOf),
    unlink: forEachKey(DELETE, sumOf),
    exists: forEachKey(EXISTS, sumOf),
    touch: forEachKey(EXISTS, sumOf),
    ...forOneKey(LIFETIME_COMMANDS),
  },
  strings: { ...forOneKey(STRING_COMMANDS), mget: MGET, mset: MSET },
  hashes: forOneKey(HASH_COMMANDS),
  sets: forOneKey(SET_COMMANDS),
  lists: forOneKey(LIST_COMMANDS),
  "sorted sets": forOneKey(SORTED_SET_COMMANDS),
} as const;

export const KEY_COMMANDS: ReadonlyMap<string, PlannedCommand> = new Map(
  Object.values(KEY_COMMAND_GROUPS).flatMap((group) => Object.entries(group)),
);
