// Decides how two copies of an atomic store are merged. A merge key by key could tear a batch, so one copy wins whole
// wherever their histories have diverged.

import type { Summary } from "../model/store-frames.js";
import type { Copy } from "./copy.js";
import { latestOf, marksOf } from "./version-vector.js";

/**
 * `both` is a merge key by key. It is used in two cases:
 * - One copy has only the later batches of the other's history, because its resync did not finish.
 * - The copies are unrelated, because one of them opened empty. `unrelated-copies.ts` has the rules for that.
 */
export type Winner = "own" | "source" | "both";

export function winningCopy(copy: Copy, source: Summary): Winner {
  const own = copy.summary;
  if (!own.isComplete || areUnrelated(own, source)) return "both";
  const isAhead = { own: isAheadOf(own, source), source: isAheadOf(source, own) };
  if (isAhead.own && isAhead.source) return hasGoneOn(own, source) ? "own" : "source";
  if (!isAhead.source) return source.highestStamp <= latestOf(own) ? "own" : "both";
  return copy.hasNoChangeAfter(latestOf(source)) ? "source" : "both";
}

/** Whether each copy of one history has batches that the other lacks. */
export function haveDiverged(a: Summary, b: Summary): boolean {
  return !areUnrelated(a, b) && isAheadOf(a, b) && isAheadOf(b, a);
}

export function areUnrelated(a: Summary, b: Summary): boolean {
  return a.isComplete && b.isComplete && a.since !== b.since;
}

function isAheadOf(a: Summary, b: Summary): boolean {
  const seen = new Map(marksOf(b).map((mark) => [mark.term, mark.seen]));
  return marksOf(a).some((mark) => mark.seen > (seen.get(mark.term) ?? b.foldedUntil));
}

/**
 * Of two diverged copies, whether `a` served more recently than `b`. Usually the extra writes of one copy were rolled
 * back, and only the other copy has a later term. Timestamps decide only if the terms do not.
 */
function hasGoneOn(a: Summary, b: Summary): boolean {
  if (a.isOld !== b.isOld) return b.isOld;
  const hasLaterTerm = hasTermUnknownTo(a, b);
  return hasLaterTerm === hasTermUnknownTo(b, a) ? latestOf(a) > latestOf(b) : hasLaterTerm;
}

function hasTermUnknownTo(a: Summary, b: Summary): boolean {
  const terms = new Set(marksOf(b).map(({ term }) => term));
  return marksOf(a).some(({ term, seen }) => !terms.has(term) && seen > b.foldedUntil);
}
