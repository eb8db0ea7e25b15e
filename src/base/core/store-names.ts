// Converts a store's internal name to the name that users see.

/** The name prefix of an atomic store. It lets a member recognise such a store without having opened it. */
export const ATOMIC_PREFIX = "gossip/atomic/";

export function shownStoreName(name: string): string {
  return name.startsWith(ATOMIC_PREFIX) ? name.slice(ATOMIC_PREFIX.length) : name;
}
