// The answers to commands that the server lacks.

import { Refusal } from "./replies.js";

const SEE_GUIDE = "docs/guides/redis-protocol.md lists the commands";

/**
 * The commands of Redis 7.0 that the server lacks, and what to do instead. Each pattern matches only whole names, because
 * the log shows them, and any other word may be a password.
 */
const ADVICE: readonly [RegExp, string][] = [
  [/^pf(add|count|merge|debug|selftest)$/, "there are no HyperLogLogs, so use a set"],
  [
    /^geo(add|dist|hash|pos|radius(bymember)?(_ro)?|search(store)?)$/,
    "keep positions in a database",
  ],
  [/^(fcall(_ro)?|function(\|(load|delete|dump|restore|kill|stats))?)$/, "use EVAL"],
  [/^(cluster|sentinel|readonly|readwrite|asking)$/, "connect as to a single Redis server"],
  [/^(dump|restore|migrate|p?sync|(bg)?save|bgrewriteaof)$/, "use gossip store export and import"],
  [/^(replicaof|slaveof|replconf|failover)$/, "the agents replicate the keys themselves"],
  [/^acl$/, "there is one password"],
  [/^client\|(tracking(info)?|caching|getredir)$/, "there is no client-side caching"],
  [/^client\|no-evict$/, "the memory of all connections is limited, so read replies promptly"],
  [/^object\|idletime$/, "the agents keep the order of the keys' use, but no times"],
  [/^(debug|shutdown|module|lolwut|lastsave|config\|rewrite|script\|debug)$/, SEE_GUIDE],
  [/^(client\|(un)?pause|command\|getkeysandflags)$/, SEE_GUIDE],
  [/^(latency|memory)\|(doctor|graph|history|reset|(malloc-)?stats|purge)$/, SEE_GUIDE],
];
/** The log names these unknown commands: those of later versions of Redis, and the prefixes of well-known modules. */
const NEWER =
  /^(hp?(expire(at|time)?|ttl)|hpersist|hget(ex|del)|hsetex|waitaof|client\|no-touch)$|^(json|ft|ts|bf|cf|cms|topk|tdigest|cl)\./;
/** These commands are answered by a client's own agent, so the primary cannot run them. */
const OF_AGENTS = /^(info|pubsub|command|slowlog)$/;

export function shownName(name: string): string {
  return name.toUpperCase().replace("|", " ");
}

/** Returns the refusal of a command that Redis would run, or undefined if Redis does not know it either. */
export function refusalOf(name: string, isInScript: boolean): Refusal | undefined {
  if (isInScript && OF_AGENTS.test(name))
    return new Refusal(`${shownName(name)} in a script`, "send it as a command of its own");
  const [, advice] = ADVICE.find(([pattern]) => pattern.test(name)) ?? [];
  // Clients recognise a missing command by Redis's first words.
  const opening = `ERR unknown command '${shownName(name)}':`;
  return advice === undefined ? undefined : new Refusal(shownName(name), advice, opening);
}

/** Returns Redis's error for an unknown command. It counts as a refusal, because a module may have the command. */
export function unknownCommand([name = "", ...args]: readonly string[]): Refusal {
  const known = NEWER.exec(name.toLowerCase())?.[0].replace(/\.$/, ".*");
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
