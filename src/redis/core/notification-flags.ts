// The setting `notify-keyspace-events`, which says which keyspace notifications are sent.

export const FLAG_OF_CLASS = {
  generic: "g",
  string: "$",
  list: "l",
  set: "s",
  hash: "h",
  zset: "z",
  expired: "x",
  evicted: "e",
  stream: "t",
  new: "n",
} as const;

/** The flags for which `A` stands. `d` is for the keys of modules, so it has no effect. */
const ALL = "g$lshzxetd";

/** Returns the flags without `A`, in Redis's order, or undefined if one is unknown. */
export function expandedFlags(text: string): string | undefined {
  if (/[^Ag$lshzxetdnKEm]/.test(text)) return undefined;
  const given = text.replaceAll("A", ALL);
  return [...`${ALL}nKEm`].filter((flag) => given.includes(flag)).join("");
}

/** Returns expanded flags as CONFIG GET shows them. */
export function shownFlags(flags: string): string {
  return flags.startsWith(ALL) ? `A${flags.slice(ALL.length)}` : flags;
}
