// Reads and writes keys of any type in pieces, for `gossip store`, the dashboard, exports and the upgrade from release 0.11.0.
// `key-parts.ts` defines their items and states.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { patternTest } from "../commands/collections.js";
import { storedBytesOf } from "../commands/objects.js";
import type { Session } from "../commands/session.js";
import { HIDDEN_DATABASE, type Type } from "../data/stored-format.js";
import { narrowed } from "../numbers.js";
import { unpack } from "../packing.js";
import { fail, outOfMemory } from "../replies.js";
import { DRAFT_MS, importParts, isEmpty, LIFETIMES } from "./importing.js";
import { addItems, addState, contentOf, isCarried } from "./key-parts.js";
import type { Snapshots } from "./snapshots.js";
import { VIEWING_OPERATIONS } from "./value-excerpts.js";

/** A key of up to this size is read in one step, which gives a consistent snapshot of it. */
const PIECE_BYTES = 32 * 1_048_576;
const SCANNED_RECORDS = 1_000;
const UPGRADED_KEY = "upgraded";
/**
 * The write condition for a key from release 0.11.0: the key must be absent, and the upgrade unfinished. Such a write
 * is accepted even by a full store.
 */
export const FOR_UPGRADE = "upgrade";

interface Parts {
  readonly view: AtomicView;
  readonly snapshots: Snapshots;
}

/** Returns the next cursor, and some keys of the session's database. */
function listKeys({ keyspace, database }: Session, [cursor]: readonly string[]): string[] {
  const step = keyspace.scan(database, Number(cursor), SCANNED_RECORDS);
  return [String(step.cursor), ...step.found.map(({ key }) => key)];
}

/** Like `listKeys`, for the keys that match a pattern or equal it. Each key follows its type. */
function matchKeys(db: Session, [cursor, pattern = "*"]: readonly string[]): string[] {
  const matches = patternTest(pattern);
  const step = db.keyspace.scan(db.database, Number(cursor), SCANNED_RECORDS);
  const found = step.found.filter(({ key }) => key === pattern || matches(key));
  return [String(step.cursor), ...found.flatMap(({ type, key }) => [type, key])];
}

/**
 * Returns a key's type, version, expiry time and state, the position of the next piece or 0, and the items from the
 * position `from` on. Returns nothing for an absent key.
 */
function readKey({ keyspace, database }: Session, [key = "", from]: readonly string[]): string[] {
  const value = keyspace.peek(database, key);
  if (value === undefined) return [];
  const { type, text, sequences, expiresAtMs = "" } = value;
  const main = type === "zset" ? 1 : 0;
  const stored = sequences.map((each, index) =>
    index > main && isCarried(type, index) ? each.slice() : [],
  );
  let [next, bytes] = [Number(from), 0];
  for (const item of sequences[main]?.from(next) ?? []) {
    if (bytes >= PIECE_BYTES) break;
    stored[main]?.push(item);
    bytes += item.length;
    next += 1;
  }
  const { items, state } = contentOf(type, text, stored);
  const position = next < (sequences[main]?.size ?? 0) ? next : 0;
  const version = keyspace.versionOf(database, key);
  return [type, String(version), String(expiresAtMs), state, String(position)].concat(items);
}

/** Adds items to the draft of a key, which no client can see. */
function addToDraft(db: Session, words: readonly string[]): void {
  const [draft = "", type, condition] = words;
  if (condition !== FOR_UPGRADE && db.host.isFull()) throw outOfMemory();
  const { keyspace } = db;
  const value =
    keyspace.peek(HIDDEN_DATABASE, draft) ?? keyspace.create(HIDDEN_DATABASE, draft, type as Type);
  value.expiresAtMs = db.nowMs + DRAFT_MS;
  addItems(value, words.slice(3));
}

/**
 * Moves a draft to its key, and returns whether it did. If `condition` is not empty, the key must have that version.
 */
function placeDraft(
  db: Session,
  [draft = "", key = "", condition, expiry, state]: readonly string[],
): boolean {
  const { keyspace, database } = db;
  const value =
    keyspace.peek(HIDDEN_DATABASE, draft) ?? fail("the key took over ten minutes to arrive");
  const isUpgrade = condition === FOR_UPGRADE;
  const version = keyspace.versionOf(database, key);
  const isAllowed = isUpgrade
    ? version === 0 && !isUpgraded(db)
    : !condition || Number(condition) === version;
  if (!isAllowed || isEmpty(value)) {
    keyspace.delete(value);
    return false;
  }
  if (value.type === "hash" && state) db.host.checkRelease(LIFETIMES);
  addState(value, state ?? "");
  value.expiresAtMs = expiry ? narrowed(BigInt(expiry)) : undefined;
  keyspace.move(value, database, key);
  return true;
}

/** Whether the keys of release 0.11.0 have been moved here. */
function isUpgraded({ keyspace }: Session): boolean {
  return keyspace.peek(HIDDEN_DATABASE, UPGRADED_KEY) !== undefined;
}

function markUpgraded({ keyspace }: Session): void {
  keyspace.create(HIDDEN_DATABASE, UPGRADED_KEY, "string");
}

/** The operations by name. Each returns the fields of its reply. */
const OPERATIONS = {
  list: listKeys,
  match: matchKeys,
  read: readKey,
  ...VIEWING_OPERATIONS,
  beginExport: (
    { nowMs }: Session,
    [prefix = ""]: readonly string[],
    { snapshots }: Parts,
  ): string[] => [snapshots.begin(nowMs, prefix)],
  export: (
    { nowMs }: Session,
    [id = "", number]: readonly string[],
    { snapshots }: Parts,
  ): string[] => snapshots.piece(id, Number(number), nowMs),
  endExport: (_: Session, [id = ""]: readonly string[], { snapshots }: Parts): string[] => {
    snapshots.end(id);
    return [];
  },
  import: (db: Session, words: readonly string[], { view }: Parts): string[] =>
    importParts(db, view, words),
  /** What MEMORY USAGE says, or nothing for an absent key. */
  size: ({ keyspace, database }: Session, [key = ""]: readonly string[]): string[] => {
    const value = keyspace.peek(database, key);
    return value === undefined ? [] : [String(storedBytesOf(value))];
  },
  add: (db: Session, words: readonly string[]): string[] => {
    addToDraft(db, words);
    return [];
  },
  /** `add` for the last items, and then `placeDraft`. The first word is the packed words for `placeDraft`. */
  put: (db: Session, [placing = "", ...words]: readonly string[]): string[] => {
    addToDraft(db, words);
    return placeDraft(db, unpack(placing)) ? ["1"] : [];
  },
  delete: (db: Session, [key = ""]: readonly string[]): string[] => (db.delete(key) ? ["1"] : []),
  isUpgraded: (db: Session): string[] => (isUpgraded(db) ? ["1"] : []),
  markUpgraded: (db: Session): string[] => {
    markUpgraded(db);
    return [];
  },
} as const;

export type WholeKeyOperation = keyof typeof OPERATIONS;

/** The first word names the operation. */
export function operateOnKeys(db: Session, words: readonly string[], parts: Parts): string[] {
  const operate =
    OPERATIONS[words[0] as WholeKeyOperation] ??
    fail("the primary runs another release: ask one of its agents");
  return operate(db, words.slice(1), parts);
}
