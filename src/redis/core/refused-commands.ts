// The answers to commands that the server lacks.

import { type CommandName, type CommandRecord, containerOf } from "./command-records.js";
import { Refusal } from "./replies.js";

const SEE_GUIDE = "docs/guides/redis-protocol.md lists the commands";

const SINGLE_SERVER = "connect as to a single Redis server";
const EXPORT = "use gossip store export and import";
const REPLICATED = "the agents replicate the keys themselves";
const NO_TRACKING = "there is no client-side caching";

/** What to do in place of a missing command, or of all missing subcommands of a command. */
const ADVICE: { readonly [Name in CommandName]?: string } = {
  acl: "there is one password",
  asking: SINGLE_SERVER,
  bgrewriteaof: EXPORT,
  bgsave: EXPORT,
  "client|caching": NO_TRACKING,
  "client|getredir": NO_TRACKING,
  "client|no-evict": "the memory of all connections is limited, so read replies promptly",
  "client|tracking": NO_TRACKING,
  "client|trackinginfo": NO_TRACKING,
  cluster: SINGLE_SERVER,
  dump: EXPORT,
  failover: REPLICATED,
  fcall: "use EVAL",
  fcall_ro: "use EVAL",
  function: "use EVAL",
  migrate: EXPORT,
  "object|idletime": "the agents keep the order of the keys' use, but no times",
  psync: EXPORT,
  readonly: SINGLE_SERVER,
  readwrite: SINGLE_SERVER,
  replconf: REPLICATED,
  replicaof: REPLICATED,
  restore: EXPORT,
  save: EXPORT,
  slaveof: REPLICATED,
  sync: EXPORT,
};
/** The log names the unknown commands of these well-known modules by their prefix. Any other word may be a password. */
const MODULES = /^(json|ft|ts|bf|cf|cms|topk|tdigest|cl)\./;

export function shownName(name: string): string {
  return name.toUpperCase().replace("|", " ");
}

/** Returns the refusal of a command of Valkey that the server lacks. */
export function refusalOf({ name }: CommandRecord): Refusal {
  const advice = ADVICE[name] ?? ADVICE[containerOf(name) as CommandName] ?? SEE_GUIDE;
  // Clients recognise a missing command by Redis's first words.
  return new Refusal(shownName(name), advice, `ERR unknown command '${shownName(name)}':`);
}

/** Returns Redis's error for an unknown command. It counts as a refusal, because a module may have the command. */
export function unknownCommand([name = "", ...args]: readonly string[]): Refusal {
  const known = MODULES.exec(name.toLowerCase())?.[0].replace(/\.$/, ".*");
  const kind = known === undefined ? "an unknown command" : shownName(known);
  const refusal = new Refusal(kind, SEE_GUIDE);
  const upToNull = (word: string, length: number): string =>
    word.slice(0, length).split("\0", 1)[0] ?? "";
  let shown = "";
  for (const word of args) {
    if (shown.length >= 128) break;
    shown += `'${upToNull(word, 128 - shown.length)}' `;
  }
  refusal.message = `ERR unknown command '${upToNull(name, 128)}', with args beginning with: ${shown}`;
  return refusal;
}
