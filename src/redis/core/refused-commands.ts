// The advice for commands that the server lacks.

import { Refusal } from "./replies.js";

const ADVICE: readonly [RegExp, string][] = [
  [
    /^(b[lr](m?pop|move|poplpush)|bzm?pop\w*)$/,
    "no command blocks, so keep a job queue in a database",
  ],
  [/^x[a-z]+$/, "there are no streams, so use a list, or the library's topics"],
  [/^([gs]etbit|bit\w+|pf\w+)$/, "there are no bitmaps or HyperLogLogs, so use a set"],
  [/^geo/, "keep positions in a database"],
  [/^(fcall\w*|function|eval\w*_ro)$/, "use EVAL"],
  [
    /^(rename(nx)?|copy|[ls]?move|rpoplpush)$/,
    "nothing moves between keys, so read one and write the other",
  ],
  [
    /^[sz](inter|union|diff)|^(zrangestore|sort\w*|lcs)$/,
    "read each key, and compute in the program",
  ],
  [/lex/, "read all members, and filter them"],
  [/^msetnx$/, "use SETNX for each key"],
  [/^[lz]mpop$/, "pop from one key"],
  [/^s(publish|subscribe|unsubscribe)$/, "use PUBLISH and SUBSCRIBE"],
  [/^(cluster|sentinel|readonly|readwrite)$/, "connect as to a single Redis server"],
  [/^wait/, "a write reaches its backup before it is acknowledged"],
  [/^config$/, "the agent's config file has the settings, and there are no keyspace notifications"],
  [/^(dump|restore|migrate|p?sync|(bg)?save)$/, "use gossip store export and gossip store import"],
];

export const SEE_GUIDE = "docs/guides/redis-protocol.md lists the commands";

/** Only a word that looks like a command is quoted, because stray input may hold secrets or control characters. */
export function shownName(word: string): string {
  return /^[a-z][a-z._|-]{0,29}$/i.test(word)
    ? word.toUpperCase().replace("|", " ")
    : "(unreadable)";
}

export function refusalOf(name: string): Refusal {
  const [, advice = SEE_GUIDE] = ADVICE.find(([pattern]) => pattern.test(name)) ?? [];
  // Clients recognise a missing command by Redis's first words.
  return new Refusal(shownName(name), advice, `ERR unknown command '${shownName(name)}':`);
}
