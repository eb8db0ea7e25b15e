// Virtual time and its event queue, implemented as a binary heap. Simultaneous events run in insertion order.

/** More steps than this at the same virtual time indicate an infinite loop. */
const MAX_STEPS_AT_ONCE = 5_000_000;

/** A scheduled action, which can be cancelled. */
export interface Scheduled {
  readonly atMs: number;
  readonly order: number;
  /** Undefined after the action has been cancelled. */
  run: (() => void) | undefined;
}

/** The clock of a simulation, and its event loop. */
export class Schedule {
  readonly #heap: Scheduled[] = [];
  #order = 0;
  /** Virtual time since the start, in milliseconds. */
  nowMs = 0;
  /** The number of actions that have run. */
  steps = 0;
  #advancedAtStep = 0;

  get size(): number {
    return this.#heap.length;
  }

  /** Schedules `run` for the virtual time `atMs`. */
  add(atMs: number, run: () => void): Scheduled {
    this.#order += 1;
    const scheduled: Scheduled = { atMs, order: this.#order, run };
    this.#heap.push(scheduled);
    this.#siftUp(scheduled, this.#heap.length - 1);
    return scheduled;
  }

  cancel(scheduled: Scheduled): void {
    scheduled.run = undefined;
  }

  /** The time of the next action, or undefined if none is scheduled. */
  nextAtMs(): number | undefined {
    this.#dropCancelled();
    return this.#heap[0]?.atMs;
  }

  /** Removes and returns the next action, unless it is due after `untilMs`. */
  take(untilMs = Number.POSITIVE_INFINITY): Scheduled | undefined {
    this.#dropCancelled();
    const first = this.#heap[0];
    return first === undefined || first.atMs > untilMs ? undefined : this.#pop();
  }

  /**
   * Runs actions until virtual time reaches `endMs`, or until `isReached` returns true after a step. Returns whether
   * `isReached` stopped the run.
   */
  runUntil(endMs: number, isReached?: () => boolean): boolean {
    for (let next = this.take(endMs); next !== undefined; next = this.take(endMs)) {
      if (next.atMs > this.nowMs) this.#advancedAtStep = this.steps;
      this.nowMs = next.atMs;
      this.steps += 1;
      if (this.steps - this.#advancedAtStep > MAX_STEPS_AT_ONCE) {
        throw new Error(`time stands still at ${next.atMs} ms: a timer is always due`);
      }
      next.run?.();
      if (isReached?.() === true) return true;
    }
    this.nowMs = endMs;
    return false;
  }

  #dropCancelled(): void {
    while (this.#heap.length > 0 && this.#heap[0]?.run === undefined) this.#pop();
  }

  #pop(): Scheduled | undefined {
    const first = this.#heap[0];
    const last = this.#heap.pop();
    if (first === undefined || last === undefined) return undefined;
    if (this.#heap.length > 0) this.#siftUp(last, this.#siftDownHole());
    return first;
  }

  /** Inserts `item` at the empty slot `start`, and moves it up until the heap order holds. */
  #siftUp(item: Scheduled, start: number): void {
    const heap = this.#heap;
    let index = start;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = heap[parentIndex];
      if (parent === undefined || !isBefore(item, parent)) break;
      heap[index] = parent;
      index = parentIndex;
    }
    heap[index] = item;
  }

  /**
   * Moves the empty slot at the heap's root down to a leaf, and returns the leaf's index. The caller then fills the
   * slot with the heap's last item. That item usually belongs near the bottom, so comparing it at each level on the way
   * down would be wasted work.
   */
  #siftDownHole(): number {
    const heap = this.#heap;
    const { length } = heap;
    let index = 0;
    for (;;) {
      let childIndex = 2 * index + 1;
      if (childIndex >= length) return index;
      let child = heap[childIndex];
      const right = childIndex + 1 < length ? heap[childIndex + 1] : undefined;
      if (child === undefined) return index;
      if (right !== undefined && isBefore(right, child)) {
        child = right;
        childIndex += 1;
      }
      heap[index] = child;
      index = childIndex;
    }
  }
}

function isBefore(a: Scheduled, b: Scheduled): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
