// The limits of the Redis server. docs/guides/redis-protocol.md lists them.

const MIB = 1_048_576;

export const LIMITS = {
  connections: 10_000,
  keyBytes: MIB / 2,
  valueBytes: 32 * MIB,
  /** A larger command or transaction is refused. The extra MiB is for the words around a value of the maximum size. */
  commandBytes: 33 * MIB,
  /** The maximum size of one reply, including the nested replies of MGET or EXEC. */
  replyBytes: 64 * MIB,
  /** Beyond this total of all connections' buffers, the connection with the most bytes is closed. */
  bufferedBytes: 128 * MIB,
  /** The replies that an agent keeps for repeated reads. */
  cacheBytes: 32 * MIB,
  /** The heap that one command, transaction or script may take. */
  unitBytes: 1_024 * MIB,
  /** The memory of the Lua engine, which is outside the heap. */
  luaBytes: 256 * MIB,
  /** A command that may have made a primary fail is repeated only within these limits. */
  afterFailure: { bytes: 16 * MIB, ms: 500 },
  /** A command that has waited this long for a primary gets an error. It outlasts a lock of BullMQ, which is 30 s. */
  outageMs: 90_000,
  /** The messages and notifications of one transaction or script. */
  eventBytes: 48 * MIB,
  /** As in Redis, a subscriber with this many bytes of unsent messages is closed. */
  subscriberBytes: 32 * MIB,
  patternBytes: 4_096,
  /** The most random items that one command returns. */
  randomItems: 1_000_000,
  /** The CPU time for which a script may run without calling a command. */
  scriptMs: 250,
  /** A script that keeps calling commands may take this long, while all other clients wait. */
  pausingScriptMs: 4_000,
  /** The total length of the remembered scripts. */
  scriptBytes: 16 * MIB,
} as const;

/** The limits that are lower in a small heap. */
export type MemoryLimits = Record<
  "unitBytes" | "replyBytes" | "bufferedBytes" | "luaBytes" | "indexBytes" | "cacheBytes",
  number
>;

/** A command's real use of the heap can be twice the estimate, and its reply and its records are copied once more. */
export function memoryLimitsOf(heapBytes = Infinity): MemoryLimits {
  return {
    unitBytes: Math.min(LIMITS.unitBytes, heapBytes / 4),
    replyBytes: Math.min(LIMITS.replyBytes, heapBytes / 7),
    bufferedBytes: Math.min(LIMITS.bufferedBytes, heapBytes / 3),
    luaBytes: Math.min(LIMITS.luaBytes, heapBytes / 2),
    indexBytes: heapBytes / 16,
    cacheBytes: Math.min(LIMITS.cacheBytes, heapBytes / 32),
  };
}

export function mebibytesOf(bytes: number): string {
  return `${Math.floor(bytes / MIB)} MiB`;
}

/** The memory that one argument takes in addition to its bytes. */
export const WORD_BYTES = 16;
