// One record for each of Valkey's commands, whether or not the agent implements it. Everything else reads a command's
// properties from here.

import type { CommandEntry, Flag } from "./command-entry.js";
import { VALKEY_COMMANDS } from "./valkey-commands.gen.js";

/** In lower case, with a subcommand as in `xgroup|create`. */
export type CommandName = keyof typeof VALKEY_COMMANDS;

export interface CommandRecord extends Omit<CommandEntry, "flags"> {
  readonly name: CommandName;
  readonly flags: ReadonlySet<Flag>;
  /** The number of words that name the command: 2 for a subcommand, and otherwise 1. */
  readonly nameLength: number;
  /**
   * A `read` changes nothing. A full store refuses a command that can `grow`, which has the flag `denyoom`, and still
   * runs a `write`.
   */
  readonly access: "read" | "write" | "grow";
  readonly isBlocking: boolean;
  /** Whether it runs a script. */
  readonly isScript: boolean;
  /** Whether it subscribes or unsubscribes. */
  readonly isSubscribing: boolean;
}

/** These commands lack the flag `write`, but change the store: its messages, its scripts, or a cached count. */
const UNFLAGGED_WRITES: readonly CommandName[] = [
  "pfcount",
  "publish",
  "spublish",
  "script|flush",
  "script|load",
];

function recordOf(name: CommandName): CommandRecord {
  const entry: CommandEntry = VALKEY_COMMANDS[name];
  const flags = new Set(entry.flags);
  const isScript = entry.categories.includes("scripting") && entry.keySpecs.length > 0;
  // Even a read-only script is stored.
  const isWrite = flags.has("write") || isScript || UNFLAGGED_WRITES.includes(name);
  const access = isWrite ? "write" : "read";
  return {
    ...entry,
    name,
    flags,
    nameLength: name.split("|").length,
    access: flags.has("denyoom") ? "grow" : access,
    isBlocking: flags.has("blocking"),
    isScript,
    isSubscribing: flags.has("pubsub") && flags.has("noscript"),
  };
}

export const RECORDS: ReadonlyMap<string, CommandRecord> = new Map(
  Object.keys(VALKEY_COMMANDS).map((name) => [name, recordOf(name as CommandName)]),
);

/** Returns the first word of a command's name. */
export function containerOf(name: string): string {
  return name.split("|", 1)[0] as string;
}

/** The commands that have subcommands. */
export const CONTAINERS: ReadonlySet<string> = new Set(
  [...RECORDS.keys()].filter((name) => name.includes("|")).map(containerOf),
);

/** The names without subcommands, as clients spell them. */
const NAME_OF_WORD: ReadonlyMap<string | undefined, string> = new Map(
  RECORDS.keys()
    .filter((name) => !CONTAINERS.has(containerOf(name)))
    .flatMap((name) => [name, name.toUpperCase()].map((word) => [word, name] as const)),
);

/** Returns the name under which a table lists the command that these words begin with. */
export function nameOf(words: readonly string[]): string {
  const known = NAME_OF_WORD.get(words[0]);
  if (known !== undefined) return known;
  const name = (words[0] ?? "").toLowerCase();
  if (words.length > 1 && CONTAINERS.has(name)) return `${name}|${words[1]?.toLowerCase()}`;
  return name.includes("|") ? "" : name;
}

/** Joins the commands of some tables with their records. `partsOf` gives the fields of a command's implementation. */
export function withRecords<Given, Parts>(
  tables: readonly { readonly [Name in CommandName]?: Given }[],
  partsOf: (given: Given) => Parts,
): Map<string, CommandRecord & Parts> {
  const entries = tables.flatMap((table) => Object.entries<Given>(table));
  return new Map(
    entries.map(([name, given]) => [
      name,
      { ...(RECORDS.get(name) as CommandRecord), ...partsOf(given) },
    ]),
  );
}
