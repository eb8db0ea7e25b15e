// Detects a singleton whose function fails repeatedly, although it appears healthy between the failures.

const WINDOW_MS = 120_000;
/**
 * A failure of a singleton's function is counted only if the function ran for at least this long. A function that fails
 * sooner needs no counting, because the singleton's published status then shows the error nearly all the time.
 */
const MIN_RUN_MS = 1_000;
const MAX_CAUSE_LENGTH = 200;

/**
 * The recent failures of one singleton at this member. They are kept even after the singleton has moved to another
 * member.
 */
export class RunFailures {
  #failedAtMs: number[] = [];
  #cause = "";

  add(cause: string, startedAtMs: number, now: number): void {
    if (now - startedAtMs < MIN_RUN_MS) return;
    this.#failedAtMs = [...this.#recent(now), now];
    this.#cause = cause.slice(0, MAX_CAUSE_LENGTH);
  }

  warning(now: number): string | undefined {
    const { length } = this.#recent(now);
    if (length < 2) return undefined;
    return `its function has failed ${length} times in ${WINDOW_MS / 1_000} s (${this.#cause}): repair that cause`;
  }

  #recent(now: number): number[] {
    return this.#failedAtMs.filter((atMs) => now - atMs < WINDOW_MS);
  }
}
