// Keeps a stream open: reopens it from the last cursor when it breaks, with exponential backoff
// while the agent does not answer.

import { RETRY_MAX_MS, RETRY_MIN_MS } from "../common/limits.js";

/** One message of a resumable stream. Its cursor is the position from which to resume after that message. */
export interface Resumable {
  readonly cursor: string;
}

/** A resumable stream for `follow` to keep open, with the callbacks that handle its messages and failures. */
export interface Following<T extends Resumable> {
  /** The position from which to resume the stream. It is empty at first, and is updated by each received message. */
  cursor: string;
  /** Opens the stream, and resumes it from `cursor` unless `cursor` is empty. */
  open(cursor: string, signal: AbortSignal): AsyncIterable<T>;
  onAnswer(answer: T): void;
  /** Called each time the stream fails, before the retry delay. */
  onBreak(error: unknown): void;
  /** Waits before the stream is opened again. */
  pause(forMs: number, signal: AbortSignal): Promise<void>;
}

/** Follows the stream until `signal` aborts. A later call resumes from the cursor. */
export async function follow<T extends Resumable>(
  following: Following<T>,
  signal: AbortSignal,
): Promise<void> {
  let pauseMs = RETRY_MIN_MS;
  while (!signal.aborted) {
    try {
      for await (const answer of following.open(following.cursor, signal)) {
        if (signal.aborted) return;
        following.cursor = answer.cursor;
        pauseMs = RETRY_MIN_MS;
        following.onAnswer(answer);
      }
    } catch (error) {
      if (!signal.aborted) following.onBreak(error);
    }
    if (signal.aborted) return;
    await following.pause(pauseMs, signal);
    pauseMs = Math.min(pauseMs * 2, RETRY_MAX_MS);
  }
}
