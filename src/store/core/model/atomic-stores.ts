// An atomic store has one shard, whose holder runs batches of a program over all records. A batch's records reach the
// backup and the journal all or nothing. The store knows nothing of the program, which is the agent's Redis server.

/** The name alone marks a store as atomic, so members that only keep or inspect its copy know that too. */
const ATOMIC_PREFIX = "gossip/atomic/";

export function atomicName(name: string): string {
  return ATOMIC_PREFIX + name;
}

export function isAtomicName(name: string): boolean {
  return name.startsWith(ATOMIC_PREFIX);
}
