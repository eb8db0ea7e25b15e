// The names by which users know stores.

/** The name alone marks a store as atomic, so members that only keep or inspect its copy know that too. */
export const ATOMIC_PREFIX = "gossip/atomic/";

export function shownStoreName(name: string): string {
  return name.startsWith(ATOMIC_PREFIX) ? name.slice(ATOMIC_PREFIX.length) : name;
}
