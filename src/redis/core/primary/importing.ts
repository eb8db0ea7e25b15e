// Writes the parts of an export. A key of several parts grows as a hidden draft, so that clients see it whole or not at all.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Session } from "../commands/session.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { narrowed } from "../numbers.js";
import { pairsOf } from "../replies.js";
import { addItems, addState, type KeyPart, unpackPart } from "./key-parts.js";

/** The draft of a key expires after this time, if its remaining parts have not arrived. */
export const DRAFT_MS = 600_000;
export const LIFETIMES = "lifetimes of fields";
/** An import may fill the store beyond its limit by this factor, so that the export of a full store fits again. */
const OVERFILL = 1.25;

/** What has become of a part. An import ends at `full` and `orphaned`. */
export type ImportOutcome = "imported" | "existing" | "expired" | "drafted" | "full" | "orphaned";

/**
 * The first word is empty if existing keys stay. Then each packed part follows the id that its key's parts share.
 * Returns their outcomes.
 */
export function importParts(
  db: Session,
  view: AtomicView,
  [overwrites, ...words]: readonly string[],
): ImportOutcome[] {
  if ((view.isShortOfMemory || view.usedBytes > OVERFILL * view.maxBytes) && db.host.isFull())
    return ["full"];
  const outcomes: ImportOutcome[] = [];
  for (const [id, packed] of pairsOf(words)) {
    const part = unpackPart(packed);
    const hasExpired = part.expiry !== "" && Number(part.expiry) <= db.nowMs;
    if (hasExpired) outcomes.push(part.isLast ? "expired" : "drafted");
    else outcomes.push(importPart(db, id, part, overwrites !== ""));
    if (outcomes.at(-1) === "orphaned") break;
  }
  return outcomes;
}

function importPart(db: Session, id: string, part: KeyPart, overwrites: boolean): ImportOutcome {
  const { keyspace } = db;
  const { database, key, type, index, isLast, expiry } = part;
  if (type === "hash" && part.state !== "") db.host.checkRelease(LIFETIMES);
  const draftKeyOf = (count: number): string => `draft ${id} ${count}`;
  const draft = index === 0 ? undefined : keyspace.peek(HIDDEN_DATABASE, draftKeyOf(index));
  if (index > 0 && draft?.type !== type) return "orphaned";
  const isVoid = draft === undefined && part.items.length === 0 && hasItems(type);
  if (isLast && (isVoid || (!overwrites && keyspace.peek(database, key) !== undefined))) {
    if (draft !== undefined) keyspace.delete(draft);
    return "existing";
  }
  const place = isLast
    ? ([database, key] as const)
    : ([HIDDEN_DATABASE, draftKeyOf(index + 1)] as const);
  if (draft !== undefined) keyspace.move(draft, ...place);
  const value = draft ?? keyspace.create(...place, type);
  addItems(value, part.items);
  addState(value, part.state);
  if (!isLast) value.expiresAtMs = db.nowMs + DRAFT_MS;
  else value.expiresAtMs = expiry === "" ? undefined : narrowed(BigInt(expiry));
  return isLast ? "imported" : "drafted";
}

/** Whether a value of this type exists only while it has items. */
function hasItems(type: Value["type"]): boolean {
  return type !== "string" && type !== "stream";
}

export function isEmpty(value: Value): boolean {
  return hasItems(value.type) && value.size === 0;
}
