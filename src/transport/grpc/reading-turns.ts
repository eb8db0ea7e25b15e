// Limits the time that one event-loop iteration spends reading input and answering calls. Remaining work is deferred to
// the next iteration, so that timers, acknowledgements and other links can run in between.

import { monotonicMs, nextTurn } from "../../base/platform-timers.js";

/** The time budget for one event-loop iteration, shared by all streams. */
const READING_TURN_MS = 10;
/**
 * The limit on paused streams. A paused stream buffers its input in the chunks in which it arrives, however small they
 * are.
 */
const MAX_WAITING_STREAMS = 4;

/**
 * The minimum that a stream may read between two pauses. Each chunk counts as at least `leastPerChunk` bytes. On an
 * overloaded machine a single chunk may use up the time budget, and a link that read only one small chunk per iteration
 * would never catch up.
 */
const QUANTUM = { bytes: 16_000, leastPerChunk: 250 };

interface Stream {
  pause(): unknown;
  resume(): unknown;
}

/** Shares the reading time of each event-loop iteration among the streams and calls of one server. */
export class ReadingTurns {
  readonly #waiting = new Set<Stream>();
  readonly #bytesSincePause = new WeakMap<Stream, number>();
  /**
   * The queued jobs, oldest first. The set is bounded, because each job belongs to a call that counts against the limit
   * on unfinished bytes.
   */
  readonly #jobs = new Set<() => void>();
  #isNextScheduled = false;
  #spentMs = 0;
  /** When reading last began or ended. */
  #atMs = 0;

  /** Call before reading a chunk. */
  begin(): void {
    const now = monotonicMs();
    // Refund the time since the last read, because it was available for other work. A light sender is then never
    // paused, and causes no extra event-loop iteration.
    if (!this.#isNextScheduled) this.#spentMs = Math.max(0, this.#spentMs - (now - this.#atMs));
    this.#atMs = now;
  }

  /** Call after reading a chunk. Pauses the stream if this iteration's time budget is spent. */
  end(stream: Stream, chunkBytes: number): void {
    this.#charge();
    if (!this.#isSpent || this.#waiting.size >= MAX_WAITING_STREAMS) return;
    const bytes =
      (this.#bytesSincePause.get(stream) ?? 0) + Math.max(QUANTUM.leastPerChunk, chunkBytes);
    if (bytes < QUANTUM.bytes) return void this.#bytesSincePause.set(stream, bytes);
    this.#bytesSincePause.delete(stream);
    this.#waiting.add(stream);
    stream.pause();
    this.#scheduleNextSlice();
  }

  /**
   * Runs a job immediately if the time budget allows. Otherwise it runs in a later event-loop iteration, after the jobs
   * already queued.
   */
  run(job: () => void): void {
    this.#jobs.add(job);
    this.#work();
  }

  /** Removes a queued job. */
  cancel(job: () => void): void {
    this.#jobs.delete(job);
  }

  get #isSpent(): boolean {
    return this.#spentMs >= READING_TURN_MS;
  }

  #charge(): void {
    const now = monotonicMs();
    this.#spentMs += now - this.#atMs;
    this.#atMs = now;
  }

  #work(): void {
    this.begin();
    for (const job of this.#jobs) {
      if (this.#isSpent) return this.#scheduleNextSlice();
      this.#jobs.delete(job);
      job();
      this.#charge();
    }
  }

  #scheduleNextSlice(): void {
    if (this.#isNextScheduled) return;
    this.#isNextScheduled = true;
    void nextTurn().then(() => this.#startNextSlice());
  }

  #startNextSlice(): void {
    this.#isNextScheduled = false;
    this.#spentMs = 0;
    for (const stream of this.#waiting) stream.resume();
    this.#waiting.clear();
    this.#work();
  }
}
