// Makes several `shutDownOnSignal` calls one shutdown of their peer. Each call takes the steps with its own servers,
// callback and deadlines, and waits after each step until the peer's other calls have finished that step too.

import { pause } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";

const POLL_PERIOD_MS = 50;

/** The steps of a shutdown, in order. */
export type Step =
  | "notice"
  | "servers"
  | "handlers"
  | "shardHandlers"
  | "handOver"
  | "requests"
  | "onShutdown"
  | "leave";

interface Call {
  /** Undefined until the peer has started. */
  readonly peer: Peer | undefined;
}

/** The progress of the running calls, which may belong to several peers. */
export class Lockstep {
  readonly #finished = new Map<Call, Set<Step>>();
  readonly #sleepers = new Set<AbortController>();

  get isEmpty(): boolean {
    return this.#finished.size === 0;
  }

  add(call: Call): void {
    this.#finished.set(call, new Set());
  }

  delete(call: Call): void {
    this.#finished.delete(call);
  }

  /**
   * Records that `call` has finished `step`. Resolves with true once all calls of its peer have, or with false once
   * `mayWait`, which is polled, returns false.
   */
  async finish(call: Call, step: Step, mayWait: () => boolean): Promise<boolean> {
    this.#finished.get(call)?.add(step);
    for (const sleeper of this.#sleepers) sleeper.abort();
    while (
      [...this.#finished].some(([{ peer }, steps]) => peer === call.peer && !steps.has(step))
    ) {
      if (!mayWait()) return false;
      const sleeper = new AbortController();
      this.#sleepers.add(sleeper);
      await pause(POLL_PERIOD_MS, sleeper.signal);
      this.#sleepers.delete(sleeper);
    }
    return true;
  }
}
