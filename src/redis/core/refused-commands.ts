// The answers to commands that the server lacks.

import { type CommandName, type CommandRecord, containerOf } from "./command-records.js";
import { ErrorReply, Refusal } from "./replies.js";

const SEE_GUIDE = "docs/guides/redis-protocol.md lists the commands";

const EXPORT = "use gossip store export redis, and gossip store import redis";
const REPLICATED = "the agents replicate the keys themselves";

/** What to do in place of a missing command, or of all missing subcommands of a command. */
const ADVICE: { readonly [Name in CommandName]?: string } = {
  acl: "there is one password",
  bgrewriteaof: EXPORT,
  bgsave: EXPORT,
  "client|no-evict": "the memory of all connections is limited, so read replies promptly",
  dump: EXPORT,
  failover: REPLICATED,
  fcall: "use EVAL",
  fcall_ro: "use EVAL",
  function: "use EVAL",
  migrate: EXPORT,
  "object|idletime": "the agents keep the order of the keys' use, but no times",
  psync: EXPORT,
  replconf: REPLICATED,
  replicaof: REPLICATED,
  restore: EXPORT,
  save: EXPORT,
  slaveof: REPLICATED,
  sync: EXPORT,
  waitaof: "use WAIT, because the backup has each write, and the journals follow within a second",
};
/** A single server answers these commands with an error too. Clients send them to learn what kind of server it is. */
const OF_CLUSTERS: readonly string[] = ["asking", "cluster", "clusterscan"];
/** The commands that Redis 8 has and Valkey lacks, and the prefixes of well-known modules. */
const ELSEWHERE =
  /^(delex|digest|v(add|card|dim|emb|rem|sim)|x(ackdel|delex))$|^(json|ft|ts|bf|cf|cms|topk|tdigest|cl)\./;

export function shownName(name: string): string {
  return name.toUpperCase().replace("|", " ");
}

/** Returns the answer to a command of Valkey that the server lacks. */
export function refusalOf({ name }: CommandRecord): ErrorReply {
  const container = containerOf(name);
  if (OF_CLUSTERS.includes(container))
    return new ErrorReply("ERR This instance has cluster support disabled");
  const advice = ADVICE[name] ?? ADVICE[container as CommandName] ?? SEE_GUIDE;
  // Clients recognise a missing command by Redis's first words.
  return new Refusal(shownName(name), advice, `ERR unknown command '${shownName(name)}':`);
}

/**
 * Returns Valkey's error for an unknown command. It counts as a refusal only if another server may have the command.
 * The log must not name any other word, which may be a password.
 */
export function unknownCommand([name = "", ...args]: readonly string[]): ErrorReply {
  const known = ELSEWHERE.exec(name.toLowerCase())?.[0].replace(/\.$/, ".*");
  const kind = known === undefined ? "a module's command" : shownName(known);
  const refusal = known || name.includes(".") ? new Refusal(kind, SEE_GUIDE) : new ErrorReply();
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
