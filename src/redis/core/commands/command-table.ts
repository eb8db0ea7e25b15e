// The table of the commands that run at the primary.

import { databaseOf } from "../numbers.js";
import { refusalOf } from "../refused-commands.js";
import { ErrorReply, hasArity, OK, pongOf } from "../replies.js";
import { BITMAP_COMMANDS } from "./bitmaps.js";
import { type Command, type Commands, read, write } from "./command.js";
import { HASH_COMMANDS } from "./hashes.js";
import { KEY_COMMANDS } from "./keys.js";
import { LIFETIME_COMMANDS } from "./lifetimes.js";
import { LIST_COMMANDS } from "./lists.js";
import { OBJECT_COMMANDS } from "./objects.js";
import { scriptCommands } from "./scripts.js";
import type { NamedCommand } from "./session.js";
import { SET_COMMANDS } from "./sets.js";
import { SORT_COMMANDS } from "./sort.js";
import { SORTED_SET_COMMANDS } from "./sorted-sets.js";
import { STREAM_GROUP_COMMANDS } from "./stream-groups.js";
import { STREAM_COMMANDS } from "./streams.js";
import { STRING_COMMANDS } from "./strings.js";

export interface PrimaryCommand extends Command, NamedCommand {
  readonly isScript: boolean;
}

/** The agent answers PING, ECHO and SELECT itself, unless they are in a transaction or a script. */
const CONNECTION_COMMANDS: Commands = {
  ping: read(-1, (_, args) => pongOf(args)),
  echo: read(2, (_, [text]) => text),
  select: read(2, (db, [index]) => {
    db.database = databaseOf(index);
    return OK;
  }),
  time: read(1, ({ host }) => [
    String(Math.floor(host.nowMicros / 1e6)),
    String(host.nowMicros % 1e6),
  ]),
};

const MESSAGE_COMMANDS: Commands = {
  publish: write(3, ({ host }, [channel, message]) => host.publish(channel, message, false)),
  spublish: write(3, ({ host }, [channel, message]) => host.publish(channel, message, true)),
};

/** The commands by group, as the guide lists them. */
export const PRIMARY_GROUPS: Readonly<Record<string, Commands>> = {
  connection: CONNECTION_COMMANDS,
  keys: { ...KEY_COMMANDS, ...LIFETIME_COMMANDS, ...SORT_COMMANDS, ...OBJECT_COMMANDS },
  strings: STRING_COMMANDS,
  bitmaps: BITMAP_COMMANDS,
  hashes: HASH_COMMANDS,
  sets: SET_COMMANDS,
  lists: LIST_COMMANDS,
  "sorted sets": SORTED_SET_COMMANDS,
  streams: { ...STREAM_COMMANDS, ...STREAM_GROUP_COMMANDS },
  "transactions and scripts": scriptCommands(findInScript),
  messages: MESSAGE_COMMANDS,
};

export const PRIMARY_COMMANDS: ReadonlyMap<string, PrimaryCommand> = new Map(
  Object.values(PRIMARY_GROUPS)
    .flatMap((group) => Object.entries(group))
    .map(([name, { arity, access, run }]) => {
      return [name, { name, arity, access, run, isScript: name.startsWith("eval") }];
    }),
);

const CONTAINERS = containersOf(PRIMARY_COMMANDS.keys());
/** The commands that Redis does not allow in scripts. */
const NOT_IN_SCRIPTS =
  /^(eval|script|b[lr]pop|blmove|bzpop|[ps]?(un)?subscribe$|multi$|exec$|discard$|(un)?watch$|auth$|hello$|client|config|reset$|quit$|wait$|monitor$|role$|debug$|cluster|function|fcall|(bg)?save$|replicaof$|slaveof$|acl$|shutdown$)/;

/** Returns the names of the commands that have subcommands. */
export function containersOf(names: Iterable<string>): ReadonlySet<string> {
  return new Set(
    [...names].filter((name) => name.includes("|")).map((name) => name.replace(/\|.*/, "")),
  );
}

/** Returns the name under which a table lists the command that these words begin with. */
export function nameOf(words: readonly string[], containers = CONTAINERS): string {
  const name = (words[0] ?? "").toLowerCase();
  if (words.length > 1 && containers.has(name)) return `${name}|${words[1]?.toLowerCase()}`;
  return name.includes("|") ? "" : name;
}

const IN_SCRIPTS = new Map([...PRIMARY_COMMANDS].filter(([name]) => !NOT_IN_SCRIPTS.test(name)));

function findInScript(words: readonly string[]): NamedCommand | ErrorReply {
  const name = nameOf(words);
  const command = IN_SCRIPTS.get(name);
  if (command !== undefined) return command;
  // The caller reports a wrong number of arguments first.
  const known = PRIMARY_COMMANDS.get(name);
  if (known !== undefined && !hasArity(known.arity, words.length)) return known;
  if (NOT_IN_SCRIPTS.test(name))
    return new ErrorReply("ERR This Redis command is not allowed from script");
  const refusal = refusalOf(name, true);
  if (refusal !== undefined) throw refusal;
  return new ErrorReply("ERR Unknown Redis command called from script");
}
