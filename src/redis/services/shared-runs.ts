// Runs a task for many callers, one run at a time. The callers that arrive during a run share the next one.

export class SharedRuns<Result> {
  readonly #run: () => Promise<Result>;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<Result> | undefined;

  constructor(run: () => Promise<Result>) {
    this.#run = run;
  }

  /** Returns the result of a run that begins after this call. */
  join(): Promise<Result> {
    if (this.#next !== undefined) return this.#next;
    this.#next = this.#running.then(() => {
      this.#next = undefined;
      return this.#run();
    });
    this.#running = this.#next.catch(() => {});
    return this.#next;
  }
}
