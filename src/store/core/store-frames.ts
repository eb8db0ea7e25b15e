// What the members of a store send to each other. Times are on the sender's clock, which each frame carries, so the
// receiver gets remaining lifetimes.

export const MAX_VALUE_BYTES = 1_048_576;
/** A hundred years. */
export const MAX_TTL_MS = 100 * 365 * 86_400_000;
/** A frame takes no more items once it has this size. */
export const FRAME_BYTES = 60_000;
/** The memory of an item beside its key and value. */
export const ITEM_BYTES = 100;

/** One version of a key. */
export interface StoreRecord {
  readonly shard: number;
  readonly key: string;
  /** Orders the writes of a key: the time of day in microseconds, raised above all earlier stamps of the shard. */
  readonly stamp: number;
  /** The stamp of the latest `touch`, or 0. It orders only records of one write, so it cannot undo a delete. */
  readonly touched: number;
  /** Bytes as Latin-1 text, the first of which names the encoding. Undefined for a tombstone. */
  readonly value: string | undefined;
  /** When a value expires, or a tombstone is forgotten. 0 is never for a value, and at once for a tombstone. */
  readonly expiresAtMs: number;
}

export const OPERATIONS = ["get", "set", "increment", "touch", "delete", "clear", "keys"] as const;

/** What a caller asks for. */
export interface Operation {
  readonly name: (typeof OPERATIONS)[number];
  readonly shard: number;
  /** For `clear` and `keys`, a prefix. */
  readonly key: string;
  /** For `increment`, the amount as text. For `keys`, the last key of the page before, as JSON. */
  readonly value: string | undefined;
  /** 0 for none. */
  readonly ttlMs: number;
  readonly ifVersion: number | undefined;
}

/** An operation on its way to a holder. */
export interface Call {
  readonly operation: Operation;
  /** Rises with each call of one caller. */
  readonly id: number;
  /** The holder's claim. A call that outlives it is dropped, because its caller has turned to the next holder. */
  readonly claimId: number;
  readonly timeoutMs: number;
}

/** `absent` also stands for a version that does not match. */
export const OUTCOMES = ["absent", "done", "full", "no-number"] as const;

/** The result of a call. */
export interface Answer {
  readonly id: number;
  readonly outcome: (typeof OUTCOMES)[number];
  /** For `keys`, a page as JSON. */
  readonly value: string | undefined;
  readonly version: number;
  readonly expiresAtMs: number;
}

/** A process that calls, and the lowest id for which it still waits. */
export interface Caller {
  readonly caller: number;
  readonly oldestId: number;
}

/** The answer to a write. Each copy keeps it for a while, so that a repeated call takes no effect. */
export interface Receipt extends Caller {
  readonly shard: number;
  readonly answer: Answer;
}

/** What a copy says about itself. */
export interface Summary {
  /** Equal for copies with the same records. 0 equals nothing. */
  readonly digest: number;
  readonly highestStamp: number;
  /** Whether the copy was once whole. Only then do the next two count. */
  readonly isComplete: boolean;
  /** A key that the copy lacks, and whose stamp is above `since` and at most `floor`, was deleted. */
  readonly since: number;
  readonly floor: number;
}

/**
 * - `calls`, `answers`: between a caller and a holder;
 * - `adopt`: a holder takes a member's copy, which from then on refuses all other holders. `summary` or `refusal`
 *   answers it;
 * - `pull`: the holder asks for that copy, which comes as `page` frames;
 * - `fill`: a page of the holder's copy, for its backup. `same` replaces the pages if the two are equal;
 * - `writes`: new records, for the backup;
 * - `release`: the member may drop its copy;
 * - `ack`: answers each `page`, `fill`, `same` and `writes`, in their order.
 */
export const FRAME_KINDS = [
  "calls",
  "answers",
  "adopt",
  "summary",
  "refusal",
  "pull",
  "page",
  "fill",
  "same",
  "writes",
  "release",
  "ack",
] as const;

type FrameKind = (typeof FRAME_KINDS)[number];

/** The content of a frame. Each kind uses some of the fields. */
export interface FrameBody {
  readonly kind: FrameKind;
  readonly shard?: number;
  /** Names one adoption, and rises within a term. It is 0 in the refusal of a write. */
  readonly round?: number;
  /** For `adopt`, the holder's term. For `summary`, the round of the adoption before. */
  readonly reference?: number;
  /** Mark the pages of one copy. */
  readonly isFirst?: boolean;
  readonly isLast?: boolean;
  readonly from?: Caller | undefined;
  readonly summary?: Summary | undefined;
  readonly calls?: Call[];
  readonly answers?: Answer[];
  readonly records?: StoreRecord[];
  readonly receipts?: Receipt[];
}

/** A frame of one store. */
export interface StoreFrame extends FrameBody {
  readonly type: "store";
  readonly name: string;
  readonly clockMs: number;
}

export function sizeOf({ key, value }: Pick<StoreRecord, "key" | "value">): number {
  return ITEM_BYTES + key.length + (value?.length ?? 0);
}

/** The clock of expiries. It is whole, and stays positive when a time of another member is moved onto it. */
export function clockAt(now: number): number {
  return 2 ** 42 + Math.floor(now);
}

/** Moves an expiry from another clock onto ours. */
export function shifted<Item extends { readonly expiresAtMs: number }>(
  item: Item,
  byMs: number,
): Item {
  if (item.expiresAtMs === 0) return item;
  return { ...item, expiresAtMs: Math.min(2 ** 46, Math.max(1, item.expiresAtMs + byMs)) };
}
