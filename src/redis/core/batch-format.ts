// What an agent and the primary send each other. Everything is built from the packed texts of `packing.ts`.
//
// A request is a list of lanes, one for each connection. A lane is a ticket, which names the connection's next wait,
// and then units. The primary runs a prefix of each lane's units. A connection may have lanes in several calls at once,
// and `primary/call-chain.ts` keeps them in order.
//
// An answer is the agent's token, and then for each lane the replies to the units that ran. The token changes whenever
// the primary may have forgotten the agent's waiting clients.

import { pack, packOne, unpack } from "./packing.js";
import type { Protocol } from "./replies.js";

/** The name of the atomic store whose program the primary is. */
export const REDIS_STORE = "redis";

/** The tickets of lanes without units, which follow the other lanes and say something of the whole request. */
export const MARK = {
  /**
   * The agent has messages to put between the replies. In place of this lane's replies, the answer has the number of
   * the log's last entry, and for each lane the packed times of its units, in microseconds.
   */
  order: "order",
  /**
   * Followed by the packed id of the agent's start, and the call's number. In place of this lane's replies, the answer
   * has `+`. A primary of release 0.12.0 omits that.
   */
  call: "#",
  /** The request was first sent to a primary that has failed since, perhaps because of it. */
  afterFailure: "after failure",
} as const;

export function markOf(ticket: (typeof MARK)[keyof typeof MARK], fields: string[] = []): string {
  return packOne(packOne(ticket + pack(fields)));
}

/** Begins the ticket that wraps a lane whose connection has an earlier lane in flight. */
export const CHAINED = ">";

/**
 * Wraps a lane that may run only if the connection's lane in the call `after` has run whole. With 0, it depends on no
 * call. A primary of release 0.12.0 sees a lane without units, and so runs nothing.
 */
export function chainedLaneOf(lane: string, after: number): string {
  return packOne(CHAINED + packOne(String(after)) + lane);
}

/** The first character of a unit's header. The second has the database and the protocol. */
export const UNIT = {
  /** The words of a command. Its reply is encoded for the client, or begins with `BLOCKED` or `GRANTED`. */
  command: "c",
  /** A command of a client that was blocked. */
  retry: "r",
  /** The packed watches, and then each packed command. An empty name stands for a reply that is already encoded. */
  transaction: "t",
  /** The keys to watch. The reply is the packed watches. */
  watch: "w",
  /** The ticket of a client that no longer waits. */
  unblock: "u",
  /** The log's id and the number of the last entry that the agent has, if it follows the log. See `event-log.ts`. */
  follow: "f",
  /** Optionally, new flags for keyspace notifications. The reply is the flags. */
  notifications: "n",
  /** Optionally, some new `Thresholds` as JSON. The reply has all of them. */
  thresholds: "e",
  /** Some new `StoreLimits` as JSON. */
  limits: "l",
  /** The reply is `KeyspaceFigures` as JSON. */
  figures: "s",
  /** The head keys of the keys whose reads the agent has answered itself. */
  uses: "h",
  /** Makes the primary log the changed keys for a while. See `changed-keys.ts`. */
  track: "i",
  /** The name of an operation in `primary/key-operations.ts`, and its words. The reply is its packed fields. */
  wholeKey: "k",
} as const;

export type UnitKind = (typeof UNIT)[keyof typeof UNIT];

/** Begins the reply to a command that must wait. The packed timeout follows, and then any words for the retry. */
export const BLOCKED = "\0";

/** The reply to a unit that has not run, because a woken client comes first. The agent sends the unit again. */
export const HELD = "\x01";

/** The first character of a signal from the primary. */
export const SIGNAL = {
  /** The packed tickets of the clients that should retry. */
  wake: "w",
  /** The packed id of the log, an entry's number, and the entry. */
  entry: "e",
  /** The agent should send a `follow` unit now. */
  follow: "f",
} as const;

/**
 * An entry of the log is a list of packed events. An event is one of these kinds, a channel, a message, and the time of
 * its unit in microseconds, which release 0.12.0 omits.
 */
export const EVENT = {
  message: "m",
  sharded: "s",
  /** It has the writer's ticket in place of the channel, and the packed keys in place of the message. */
  changed: "c",
  flushed: "f",
  /** The primary no longer logs the changed keys. */
  untracked: "u",
} as const;

export interface KeyspaceFigures {
  readonly databases: readonly {
    readonly keys: number;
    readonly expiring: number;
    /** The hashes whose fields have lifetimes. A primary of release 0.12.0 omits it. */
    readonly withFieldLifetimes?: number;
    /** As in Redis, it is estimated from a sample. */
    readonly averageTtlMs: number;
  }[];
  readonly usedBytes: number;
  readonly maxBytes: number;
  readonly whenFull: string;
  readonly backupCount: number;
  readonly scriptCount: number;
  readonly scriptBytes: number;
  /** The deleted collections whose pages have yet to be freed. */
  readonly trashCount?: number;
}

export interface Unit {
  readonly kind: UnitKind;
  readonly database: number;
  readonly protocol: Protocol;
  readonly words: string[];
}

export function encodeUnit(
  kind: UnitKind,
  { database, protocol }: Pick<Unit, "database" | "protocol">,
  words: readonly string[],
): string {
  return packOne(kind + String.fromCharCode(4 * database + protocol) + pack(words));
}

/** Decodes a unit that has been unpacked from its lane. */
export function decodeUnit(text: string): Unit {
  const place = text.charCodeAt(1);
  return {
    kind: text[0] as UnitKind,
    database: place >> 2,
    protocol: (place & 3) as Protocol,
    words: unpack(text, 2),
  };
}
