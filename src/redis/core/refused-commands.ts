// The answers to commands that the server lacks.

import { Refusal } from "./replies.js";

const SEE_GUIDE = "docs/guides/redis-protocol.md lists the commands";

/** The commands of Redis 7.0 that the server lacks, and what to do instead. */
const ADVICE: readonly [RegExp, string][] = [
  [/^pf(add|count|merge|debug|selftest)$/, "there are no HyperLogLogs, so use a set"],
  [/^geo(add|dist|hash|pos|radius|search)/, "keep positions in a database"],
  [/^(fcall(_ro)?|function(\|.*)?)$/, "use EVAL"],
  [/^(cluster|sentinel|readonly|readwrite|asking)$/, "connect as to a single Redis server"],
  [/^(dump|restore|migrate|p?sync|(bg)?save|bgrewriteaof)$/, "use gossip store export and import"],
  [/^(replicaof|slaveof|replconf|failover)$/, "the agents replicate the keys themselves"],
  [/^acl$/, "there is one password"],
  [/^client\|(tracking|caching|getredir)/, "there is no client-side caching"],
  [/^(debug|shutdown|module|latency\|.*|lolwut|lastsave|memory\|.*|object\|idletime)$/, SEE_GUIDE],
];
/** These commands are answered by a client's own agent, so the primary cannot run them. */
const OF_AGENTS = /^(info|pubsub|command|slowlog)$/;

/** Only a word that looks like a command is quoted, because stray input may hold secrets or control characters. */
function shownName(word: string): string {
  return /^[a-z][a-z._|-]{0,29}$/i.test(word)
    ? word.toUpperCase().replace("|", " ")
    : "(unreadable)";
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
  const refusal = new Refusal(shownName(name), SEE_GUIDE);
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
