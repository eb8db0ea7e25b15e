// The table of the commands that run at the primary.

import { type CommandRecord, nameOf, RECORDS, withRecords } from "../command-records.js";
import { databaseOf } from "../numbers.js";
import { shownName } from "../refused-commands.js";
import { ErrorReply, hasArity, OK, pongOf, Refusal } from "../replies.js";
import { BITMAP_COMMANDS } from "./bitmaps.js";
import type { Commands, Run } from "./command.js";
import { FIELD_LIFETIME_COMMANDS } from "./field-lifetimes.js";
import { GEO_COMMANDS } from "./geo.js";
import { HASH_COMMANDS } from "./hashes.js";
import { HYPERLOGLOG_COMMANDS } from "./hyperloglogs.js";
import { KEY_COMMANDS } from "./keys.js";
import { LIFETIME_COMMANDS } from "./lifetimes.js";
import { LIST_COMMANDS } from "./lists.js";
import { OBJECT_COMMANDS } from "./objects.js";
import { scriptCommands } from "./scripts.js";
import { SET_COMMANDS } from "./sets.js";
import { SORT_COMMANDS } from "./sort.js";
import { SORTED_SET_COMMANDS } from "./sorted-sets.js";
import { STREAM_GROUP_COMMANDS } from "./stream-groups.js";
import { STREAM_COMMANDS } from "./streams.js";
import { STRING_COMMANDS } from "./strings.js";

export interface PrimaryCommand extends CommandRecord {
  readonly isAtPrimary: true;
  readonly run: Run;
}

/** The agent answers PING, ECHO and SELECT itself, unless they are in a transaction or a script. */
const NESTED_CONNECTION_COMMANDS: Commands = {
  ping: (_, args) => pongOf(args),
  echo: (_, [text]) => text,
  select: (db, [index]) => {
    db.database = databaseOf(index);
    return OK;
  },
  time: ({ host }) => [String(Math.floor(host.nowMicros / 1e6)), String(host.nowMicros % 1e6)],
};

const PUBLISH_COMMANDS: Commands = {
  publish: ({ host }, [channel, message]) => host.publish(channel, message, false),
  spublish: ({ host }, [channel, message]) => host.publish(channel, message, true),
};

/** The commands by group, as the guide lists them. */
export const PRIMARY_GROUPS: Readonly<Record<string, Commands>> = {
  connection: NESTED_CONNECTION_COMMANDS,
  keys: { ...KEY_COMMANDS, ...LIFETIME_COMMANDS, ...SORT_COMMANDS, ...OBJECT_COMMANDS },
  strings: STRING_COMMANDS,
  bitmaps: BITMAP_COMMANDS,
  hashes: { ...HASH_COMMANDS, ...FIELD_LIFETIME_COMMANDS },
  sets: SET_COMMANDS,
  lists: LIST_COMMANDS,
  "sorted sets": SORTED_SET_COMMANDS,
  geo: GEO_COMMANDS,
  HyperLogLogs: HYPERLOGLOG_COMMANDS,
  streams: { ...STREAM_COMMANDS, ...STREAM_GROUP_COMMANDS },
  "transactions and scripts": scriptCommands(findInScript),
  messages: PUBLISH_COMMANDS,
};

export const PRIMARY_COMMANDS: ReadonlyMap<string, PrimaryCommand> = withRecords(
  Object.values(PRIMARY_GROUPS),
  (run: Run) => ({ isAtPrimary: true as const, run }),
);

function findInScript(words: readonly string[]): CommandRecord | ErrorReply {
  const name = nameOf(words);
  const record = PRIMARY_COMMANDS.get(name) ?? RECORDS.get(name);
  if (record === undefined) return new ErrorReply("ERR Unknown command called from script");
  if (!hasArity(record.arity, words.length))
    return new ErrorReply("ERR Wrong number of args calling command from script");
  if (record.flags.has("noscript"))
    return new ErrorReply("ERR This Valkey command is not allowed from script");
  if ("run" in record) return record;
  throw new Refusal(`${shownName(name)} in a script`, "send it as a command of its own");
}
