// The limits of the Redis server. docs/guides/redis-protocol.md lists them.

const MIB = 1_048_576;

export const LIMITS = {
  connections: 10_000,
  /** A larger command, or a transaction with as many bytes, is refused. */
  commandBytes: 32 * MIB,
  /** The maximum size of one reply, including the nested replies of MGET or EXEC. */
  replyBytes: 32 * MIB,
  /** Beyond this total of all connections' buffers, the connection with the most bytes is closed. */
  bufferedBytes: 128 * MIB,
  /** How many keys the running commands of one connection may name. A longer command takes its keys in turns. */
  runningKeys: 64,
  /** The most random items that one command returns. */
  randomItems: 100_000,
  /** A script blocks the agent, so its time must stay well below the time after which a member is suspected. */
  scriptMs: 250,
  /** The total length of the remembered scripts. The oldest are forgotten first. */
  scriptBytes: 16 * MIB,
  /** A collection beyond this size causes one warning, because each write carries all of it. */
  largeCollectionBytes: 100 * 1_024,
} as const;

/** The memory that one argument takes in addition to its bytes. */
export const WORD_BYTES = 64;

export function sizeOf(words: readonly string[]): number {
  let bytes = 0;
  for (const word of words) bytes += WORD_BYTES + word.length;
  return bytes;
}
