// Runs the planned shard moves of all stores of one peer in batches. Calls share links and CPU time with the moves, so
// a call to any shard can be delayed by all moves that are running. Small batches keep that delay short.

/** A batch should take about this long. Shorter batches would waste work, because each is announced to every member. */
const SMOOTH_MS = 25;
/**
 * The limits of the number of moves that are estimated to fit into `SMOOTH_MS`. The upper limit is needed because a
 * batch whose moves were cancelled ends at once, which would suggest that any number of moves fits.
 */
const SMOOTH_MOVES = { least: 3, most: 32 };
/** After this time the next batch begins anyway, so that a slow member or a large shard does not hold up the queue. */
const MAX_BATCH_MS = 500;
/** No move waits longer than this for its batch. */
const MAX_WAIT_MS = 2_500;
/** If no call has arrived for this long, moves begin at once, because they have no calls to delay. */
const IDLE_AFTER_MS = 10_000;

/** A copy or a hand-over of one shard. */
export interface Move {
  /** The member that gets the shard or its copy. */
  readonly to: string | undefined;
  /** Called when the move stops waiting. */
  onTurn(): void;
}

interface MoveGroup {
  readonly running: Set<Move>;
  readonly size: number;
  readonly begunAtMs: number;
}

/** The queue of one peer's moves. */
export class MoveQueue {
  readonly #waiting = new Set<Move>();
  #batch: MoveGroup | undefined;
  /** All waiting moves begin by this time. */
  #dueAtMs = 0;
  #smoothSize = SMOOTH_MOVES.least;
  #calledAtMs = Number.NEGATIVE_INFINITY;

  get nextAtMs(): number {
    if (this.#batch === undefined || this.#waiting.size === 0) return Infinity;
    return Math.min(this.#dueAtMs, this.#batch.begunAtMs + MAX_BATCH_MS);
  }

  onCall(now: number): void {
    this.#calledAtMs = now;
  }

  /** The move may begin as soon as `isWaiting` returns false for it. */
  add(move: Move, now: number): void {
    if (now >= this.#calledAtMs + IDLE_AFTER_MS) return;
    if (this.#waiting.size === 0) this.#dueAtMs = now + MAX_WAIT_MS;
    this.#waiting.add(move);
  }

  isWaiting(move: Move): boolean {
    return this.#waiting.has(move);
  }

  /** Removes a move that has ended, or is no longer wanted. */
  delete(move: Move): void {
    this.#waiting.delete(move);
    this.#batch?.running.delete(move);
  }

  beginAllBy(atMs: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, atMs);
  }

  update(now: number): void {
    const batch = this.#batch;
    if (batch !== undefined && batch.running.size > 0 && now < this.nextAtMs) return;
    const batchMs = batch === undefined ? 0 : this.#endBatch(batch, now);
    if (this.#waiting.size === 0) return;
    // If batches are slow, enlarge them so that the queue is empty by its deadline. Otherwise most moves would still be
    // waiting then, and would all begin together.
    const dueShare = now < this.#dueAtMs ? batchMs / (this.#dueAtMs - now) : 1;
    this.#beginBatch(Math.max(this.#smoothSize, dueShare * this.#waiting.size), now);
  }

  /** Estimates the size of the next batch from this batch's duration, and returns that duration. */
  #endBatch({ size, begunAtMs }: MoveGroup, now: number): number {
    const batchMs = Math.min(now - begunAtMs, MAX_BATCH_MS);
    const fitting = Math.min((size * SMOOTH_MS) / batchMs, SMOOTH_MOVES.most);
    // A quick batch never lowers the estimate. It may have been small only because few moves were waiting.
    const least = batchMs < SMOOTH_MS ? this.#smoothSize : SMOOTH_MOVES.least;
    this.#smoothSize = Math.max(least, fitting);
    this.#batch = undefined;
    return batchMs;
  }

  #beginBatch(size: number, now: number): void {
    const waiting = [...this.#waiting];
    // Group the moves by receiver, because moves to one member can share frames and registry updates.
    const receivers = [...new Set(waiting.map(({ to }) => to))];
    waiting.sort((a, b) => receivers.indexOf(a.to) - receivers.indexOf(b.to));
    const moves = waiting.slice(0, Math.round(size));
    this.#batch = { running: new Set(moves), size: moves.length, begunAtMs: now };
    for (const move of moves) {
      this.#waiting.delete(move);
      move.onTurn();
    }
  }
}
