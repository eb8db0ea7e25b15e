// Identifies the socket.io servers that have a namespace. Several servers of one member, such as one for HTTP and one
// for HTTPS, take different slots. The first server has slot 0, which is omitted everywhere.

import { createHash } from "node:crypto";

/** The slots of one member, for one namespace. */
export const SLOTS: readonly number[] = Array.from({ length: 16 }, (_, slot) => slot);

/** Returns the name by which other servers know a server. */
export function serverIdOf(address: string, slot: number | undefined): string {
  return slot ? `${slot} ${address}` : address;
}

export function addressIn(serverId: string): string {
  return serverId.replace(/^\d+ /, "");
}

/**
 * Returns the registry key that announces a namespace in a slot. A long name is hashed, because clients choose the
 * names of dynamic namespaces, and must not be able to fill the registry.
 */
export function keyOf(namespace: string, slot = 0): string {
  const isShort = namespace.length <= 64;
  const key = isShort ? namespace : createHash("sha256").update(namespace).digest("base64");
  return slot ? `${slot} ${key}` : key;
}

/** The inverse of {@link keyOf}. Returns the slot, and the namespace's key for slot 0. */
export function partsOfKey(key: string): [slot: number, key: string] {
  const [prefix = ""] = /^\d+ /.exec(key) ?? [];
  return [Number(prefix), key.slice(prefix.length)];
}
