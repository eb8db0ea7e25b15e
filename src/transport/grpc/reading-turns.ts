// Limits the time that one event-loop iteration spends reading input and answering calls. Remaining work is deferred to
// the next iteration, so that timers, acknowledgements and other links can run in between.

import { monotonicMs, nextTurn } from "../../base/platform-timers.js";

/** How long one event-loop iteration may spend on reading input and answering calls, over all streams together. */
const READING_TURN_MS = 10;
/**
 * The maximum number of streams that may be paused at once. It is limited because a paused stream buffers each incoming
 * chunk separately, which wastes memory if the chunks are small.
 */
const MAX_WAITING_STREAMS = 4;

/**
 * The minimum number of bytes that a stream may read before it is paused again. Each chunk counts as at least
 * `leastPerChunk` bytes. On an overloaded machine, a single chunk may use up the reading time of an event-loop
 * iteration. Without this minimum, a link would then read only one small chunk per iteration, and never catch up.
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
   * The call handlers that wait to run in a later event-loop iteration, oldest first. The set is bounded, because each
   * handler belongs to a call whose memory counts against the limit on unfinished calls.
   */
  readonly #jobs = new Set<() => void>();
  #isNextScheduled = false;
  #spentMs = 0;
  /** When reading last began or ended. */
  #atMs = 0;

  /** Starts timing a read. Call it before reading a chunk from any stream. */
  begin(): void {
    const now = monotonicMs();
    // Subtract the time since the last read from the time spent on reading, because other work could run in that
    // interval. As a result, a client that sends little is never paused, and causes no extra event-loop iteration.
    if (!this.#isNextScheduled) this.#spentMs = Math.max(0, this.#spentMs - (now - this.#atMs));
    this.#atMs = now;
  }

  /** Call after reading a chunk. May pause the stream if this iteration's time budget is spent. */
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

  /** Removes a job that `run` has queued, so that it never runs. */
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
