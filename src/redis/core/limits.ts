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
  /** What one command, transaction or script may read and write in all. It bounds the memory that they take. */
  handledBytes: 512 * MIB,
  /** The messages and notifications of one transaction or script. */
  eventBytes: 48 * MIB,
  /** As in Redis, a subscriber with this many bytes of unsent messages is closed. */
  subscriberBytes: 32 * MIB,
  patternBytes: 4_096,
  /** The most random items that one command returns. */
  randomItems: 1_000_000,
  /** A script blocks the primary, so its time must stay well below the time after which a member is suspected. */
  scriptMs: 250,
  /** A script that keeps calling commands pauses between them. It may take this long, while all other clients wait. */
  pausingScriptMs: 4_000,
  /** The total length of the remembered scripts. */
  scriptBytes: 16 * MIB,
} as const;

/** The memory that one argument takes in addition to its bytes. */
export const WORD_BYTES = 16;
