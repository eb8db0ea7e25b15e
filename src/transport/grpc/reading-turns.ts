// Limits how long one turn of the event loop reads input and answers calls. The rest waits for the next turn,
// so that timers, acks and other links run in between.

import { monotonicMs, nextTurn } from "../../base/platform-timers.js";

/** The time budget of one turn, shared by all streams. */
const READING_TURN_MS = 10;
/** Maximum number of paused streams. Their input is buffered in the chunks in which it arrives. */
const MAX_WAITING_STREAMS = 4;

/**
 * A stream reads this much between two pauses. On a starved machine any chunk may use up a turn, and a link that got
 * only one small chunk in each would fall behind without end.
 */
const QUANTUM = { bytes: 16_000, leastPerChunk: 250 };

interface Stream {
  pause(): unknown;
  resume(): unknown;
}

/** The turns of one server. */
export class ReadingTurns {
  readonly #waiting = new Set<Stream>();
  readonly #bytesSincePause = new WeakMap<Stream, number>();
  /** Oldest first. Each job belongs to a call that is charged to the unfinished bytes, which bounds the set. */
  readonly #jobs = new Set<() => void>();
  #isNextAsked = false;
  #spentMs = 0;
  /** When reading last began or ended. */
  #atMs = 0;

  /** Call before reading a chunk. */
  begin(): void {
    const now = monotonicMs();
    // Time between reads was available to others, so refund it. A light sender then never waits, and costs no extra
    // turn.
    if (!this.#isNextAsked) this.#spentMs = Math.max(0, this.#spentMs - (now - this.#atMs));
    this.#atMs = now;
  }

  /** Call after reading a chunk. Pauses the stream if the turn's budget is spent. */
  end(stream: Stream, chunkBytes: number): void {
    this.#charge();
    if (!this.#isSpent || this.#waiting.size >= MAX_WAITING_STREAMS) return;
    const bytes =
      (this.#bytesSincePause.get(stream) ?? 0) + Math.max(QUANTUM.leastPerChunk, chunkBytes);
    if (bytes < QUANTUM.bytes) return void this.#bytesSincePause.set(stream, bytes);
    this.#bytesSincePause.delete(stream);
    this.#waiting.add(stream);
    stream.pause();
    this.#askForNext();
  }

  /** Runs a job in this turn if there is time, or else later, after the jobs already queued. */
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
      if (this.#isSpent) return this.#askForNext();
      this.#jobs.delete(job);
      job();
      this.#charge();
    }
  }

  #askForNext(): void {
    if (this.#isNextAsked) return;
    this.#isNextAsked = true;
    void nextTurn().then(() => this.#goOn());
  }

  #goOn(): void {
    this.#isNextAsked = false;
    this.#spentMs = 0;
    for (const stream of this.#waiting) stream.resume();
    this.#waiting.clear();
    this.#work();
  }
}
