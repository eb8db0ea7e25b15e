// Limits how long one turn of the event loop reads input and answers calls. The rest waits for the next turn,
// so that timers, acks and other links run in between.

import { monotonicMs, nextTurn } from "./platform-timers.js";

/** Of one turn, for all streams together. */
const READING_TURN_MS = 10;
/** Streams that wait at once. What comes for them meanwhile is held in the pieces in which it comes. */
const MAX_WAITING_STREAMS = 4;

/** What waits. */
interface Stream {
  pause(): unknown;
  resume(): unknown;
}

/** The turns of one server. */
export class ReadingTurns {
  readonly #waiting = new Set<Stream>();
  /** The oldest first. Each is of a call that counts among the unfinished bytes, which bounds them. */
  readonly #jobs = new Set<() => void>();
  #isNextAsked = false;
  #spentMs = 0;
  /** When reading began, or ended. */
  #atMs = 0;

  /** To be called before what came is read. */
  begin(): void {
    const now = monotonicMs();
    // As long as this others had their turn: who sends little never waits, and costs no look at the next turn.
    if (!this.#isNextAsked) this.#spentMs = Math.max(0, this.#spentMs - (now - this.#atMs));
    this.#atMs = now;
  }

  /** To be called after it: its stream may have to wait. */
  end(stream: Stream): void {
    this.#charge();
    if (!this.#isSpent || this.#waiting.size >= MAX_WAITING_STREAMS) return;
    this.#waiting.add(stream);
    stream.pause();
    this.#askForNext();
  }

  /** Does a job in this turn if there is time, else in a later one, after those that wait. */
  run(job: () => void): void {
    this.#jobs.add(job);
    this.#work();
  }

  /** Drops a job that waits. */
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
