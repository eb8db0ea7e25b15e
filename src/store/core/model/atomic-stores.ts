// An atomic store has one shard, whose holder runs batches of a program over all records. A batch's records reach the
// backup and the journal all or nothing. The store knows nothing of the program, which is the agent's Redis server.

import { ATOMIC_PREFIX } from "../../../base/core/store-names.js";

export function atomicName(name: string): string {
  return ATOMIC_PREFIX + name;
}

export function isAtomicName(name: string): boolean {
  return name.startsWith(ATOMIC_PREFIX);
}
