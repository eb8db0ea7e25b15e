// Notices a singleton that keeps failing, although it looks sound during each run.

const WINDOW_MS = 120_000;
/** After shorter runs, the claim shows the fault nearly all the time. */
const MIN_RUN_MS = 1_000;
const MAX_CAUSE_LENGTH = 200;

/** The recent failures of one singleton at this member. They outlast its move to another. */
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
