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
  const isOverfull = view.isShortOfMemory || view.usedBytes > OVERFILL * view.maxBytes;
  const isFull = isOverfull && db.host.isFull();
  const outcomes: ImportOutcome[] = [];
  for (const [id, packed] of pairsOf(words)) {
    const part = unpackPart(packed);
    if (isFull) {
      endDraft(db, part);
      return ["full"];
    }
    outcomes.push(importPart(db, id, part, overwrites !== ""));
    if (outcomes.at(-1) === "orphaned") break;
  }
  return outcomes;
}

function importPart(db: Session, id: string, part: KeyPart, overwrites: boolean): ImportOutcome {
  const { keyspace } = db;
  const { type, index, isLast } = part;
  if (type === "hash" && part.state !== "") db.host.checkRelease(LIFETIMES);
  const progressAt = (count: number): string => `${id} ${type} ${count}`;
  const names = hiddenKeysOf(part);
  if (index > 0 && keyspace.peek(HIDDEN_DATABASE, names.progress)?.text !== progressAt(index))
    return "orphaned";
  const draft = index === 0 ? undefined : keyspace.peek(HIDDEN_DATABASE, names.draft);
  const skipped = reasonToSkip(db, part, draft, overwrites);
  if (skipped === undefined) writePart(db, part, draft);
  if (isLast) {
    if (index > 0) endDraft(db, part);
    return skipped ?? "imported";
  }
  if (skipped !== undefined) endDraft(db, part);
  const progress = keyspace.create(HIDDEN_DATABASE, names.progress, "string");
  progress.text = progressAt(index + 1);
  progress.expiresAtMs = db.nowMs + DRAFT_MS;
  return "drafted";
}

function reasonToSkip(
  db: Session,
  { database, key, type, index, isLast, expiry, items }: KeyPart,
  draft: Value | undefined,
  overwrites: boolean,
): "expired" | "existing" | undefined {
  if (expiry !== "" && Number(expiry) <= db.nowMs) return "expired";
  const isVoid = index === 0 && isLast && items.length === 0 && hasItems(type);
  const wasSkipped = index > 0 && draft === undefined;
  const stays = !overwrites && db.keyspace.peek(database, key) !== undefined;
  return isVoid || wasSkipped || stays ? "existing" : undefined;
}

function writePart({ keyspace, nowMs }: Session, part: KeyPart, draft: Value | undefined): void {
  const { database, key, type, isLast, expiry } = part;
  const place = isLast
    ? ([database, key] as const)
    : ([HIDDEN_DATABASE, hiddenKeysOf(part).draft] as const);
  if (draft !== undefined && isLast) keyspace.move(draft, ...place);
  const value = draft ?? keyspace.create(...place, type);
  addItems(value, part.items);
  addState(value, part.state);
  if (!isLast) value.expiresAtMs = nowMs + DRAFT_MS;
  else value.expiresAtMs = expiry === "" ? undefined : narrowed(BigInt(expiry));
}

/**
 * `progress` names the part that comes next. A key that is being skipped has no `draft`. Both are named after the key,
 * so that a repeated import replaces what a failed one has left.
 */
function hiddenKeysOf({ database, key }: KeyPart): { draft: string; progress: string } {
  return { draft: `draft ${database} ${key}`, progress: `progress ${database} ${key}` };
}

function endDraft({ keyspace }: Session, part: KeyPart): void {
  for (const name of Object.values(hiddenKeysOf(part))) {
    const value = keyspace.peek(HIDDEN_DATABASE, name);
    if (value !== undefined) keyspace.delete(value);
  }
}

/** Whether a value of this type exists only while it has items. */
function hasItems(type: Value["type"]): boolean {
  return type !== "string" && type !== "stream";
}

export function isEmpty(value: Value): boolean {
  return hasItems(value.type) && value.size === 0;
}
