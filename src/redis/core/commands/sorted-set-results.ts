// Outputs a command's members with scores, either as a reply or as a new sorted set.

import { type Scored, SortedSet } from "../data/sorted-set.js";
import { doubleReply } from "../numbers.js";
import type { Reply } from "../replies.js";
import type { Steps } from "../steps.js";
import type { Session } from "./session.js";

/** Alternates members and scores. */
export function scoredItems(entries: readonly Scored[]): Reply[] {
  const items: Reply[] = [];
  for (const entry of entries) items.push(entry[0], doubleReply(entry[1]));
  return items;
}

export function scoredReply(entries: readonly Scored[]): Reply {
  return { type: "pairs", items: scoredItems(entries) };
}

/** Replaces a key of any type by a sorted set, or deletes it if there are no entries. Returns their number. */
export function* storeScored(
  db: Session,
  key: string,
  entries: readonly Scored[],
  event: string,
): Steps<number> {
  if (entries.length === 0) db.delete(key);
  else {
    const value = db.create(key, "zset");
    yield* new SortedSet(value).fill(entries);
    db.changed(value, event);
  }
  return entries.length;
}
