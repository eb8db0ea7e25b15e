// Work on many items, cut into steps between which the primary can pause and answer its members. Without pauses, the
// backup would take over from a primary that runs a long command, and would then run that command itself.

/** Yields wherever the work may pause. Work on few items ends without a yield. */
export type Steps<Result = void> = Generator<void, Result>;

const STEP_ITEMS = 2_048;

/** The result of a command or a script that has paused. */
export class Paused<Result> {
  readonly resume: () => Result | Paused<Result>;

  constructor(resume: () => Result | Paused<Result>) {
    this.resume = resume;
  }
}

/** Ends a client's command that cannot run yet. It changes nothing, and its agent sends it again. */
export class Postponed extends Error {
  override readonly name = "Postponed";
}

/** Does the work without a pause. */
export function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/** Visits the indexes from 0 to below `count`, as consecutive ranges. */
export function* eachRange(count: number, visit: (start: number, end: number) => void): Steps {
  for (let start = 0; start < count; start += STEP_ITEMS) {
    if (start > 0) yield;
    visit(start, Math.min(count, start + STEP_ITEMS));
  }
}

/** Visits the items, or stops once `isDone` holds. */
export function* each<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => unknown,
  isDone?: () => boolean,
): Steps {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (isDone?.()) return;
    if (++count % STEP_ITEMS === 0) yield;
  }
}

export function* mapped<Item, Result>(
  items: Iterable<Item>,
  convert: (item: Item) => Result,
): Steps<Result[]> {
  const results: Result[] = [];
  yield* each(items, (item) => results.push(convert(item)));
  return results;
}

/** A stable merge sort. */
export function* sorted<Item>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
): Steps<Item[]> {
  if (items.length <= STEP_ITEMS) return items.toSorted(compare);
  const left = yield* sorted(items.slice(0, items.length >> 1), compare);
  yield;
  const right = yield* sorted(items.slice(left.length), compare);
  const merged: Item[] = [];
  let rightAt = 0;
  yield* eachRange(items.length, (start, end) => {
    for (let at = start; at < end; at += 1) {
      const [a, b] = [left[at - rightAt], right[rightAt]];
      const isLeft = b === undefined || (a !== undefined && compare(a, b) <= 0);
      merged.push((isLeft ? a : b) as Item);
      if (!isLeft) rightAt += 1;
    }
  });
  return merged;
}

export function compareTexts(a: string, b: string): number {
  return a < b ? -1 : Number(a !== b);
}
