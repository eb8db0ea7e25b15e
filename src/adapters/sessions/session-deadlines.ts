// Limits how long a call waits for the backing store. The calls for one session take turns, so a timeout for each query
// is not enough: while the database hangs, a call would first wait for the timeouts of all calls before it.

import { type PeerOrPromise, started } from "../common/starting-peer.js";
import { timedOut } from "./backing-store.js";

/** Exceeds 1, so that a call's own query times out first, with an error that identifies the cause better. */
const TIMEOUT_FACTOR = 1.1;

export interface Deadline {
  /** Whether the call has failed, so that nobody waits for its work any more. */
  hasPassed: boolean;
}

/** Fails a call when the backing store has answered no query for its session for about `timeoutMs`. */
export class SessionDeadlines {
  readonly #peer: PeerOrPromise;
  readonly #timeoutMs: number;
  /** The functions that restart the timers of the waiting calls, by session ID. */
  readonly #restarts = new Map<string, Set<() => void>>();

  constructor(peer: PeerOrPromise, timeoutMs: number) {
    this.#peer = peer;
    this.#timeoutMs = timeoutMs;
  }

  async run<Result>(id: string, work: (deadline: Deadline) => Promise<Result>): Promise<Result> {
    const { environment } = await started(this.#peer);
    const deadline: Deadline = { hasPassed: false };
    const restarts = this.#restarts.get(id) ?? new Set();
    let cancel: (() => void) | undefined;
    let fail: (error: Error) => void;
    const onTimeout = (): void => {
      deadline.hasPassed = true;
      fail(timedOut("the backing store or the cluster did not answer", this.#timeoutMs));
    };
    const restart = (): void => {
      cancel?.();
      cancel = environment.setTimer(onTimeout, TIMEOUT_FACTOR * this.#timeoutMs);
    };
    this.#restarts.set(id, restarts.add(restart));
    try {
      return await new Promise((resolve, reject) => {
        fail = reject;
        restart();
        work(deadline).then(resolve, reject);
      });
    } finally {
      cancel?.();
      restarts.delete(restart);
      if (restarts.size === 0) this.#restarts.delete(id);
    }
  }

  /** Restarts a session's deadlines after an answer, so that a database that is only slow fails no queued call. */
  extend(id: string): void {
    for (const restart of this.#restarts.get(id) ?? []) restart();
  }
}
