// Reports the errors of one store that do not belong to a particular call.

import type { GossipErrorCode } from "../base/core/errors.js";
import { GossipError } from "../base/core/errors.js";
import { keepContext } from "../base/empty-context.js";
import type { StoresContext } from "./stores-context.js";

type Context = Pick<StoresContext, "mesh" | "shards">;

/** Delivers a store's errors to the application's `onError` and to the log. */
export class StoreFaults {
  readonly #context: Context;
  readonly #subject: string;
  #listener: ((error: GossipError) => void) | undefined;

  constructor(context: Context, subject: string) {
    this.#context = context;
    this.#subject = subject;
  }

  setListener(listener: (error: GossipError) => void): void {
    this.#listener = keepContext(listener);
  }

  /**
   * Reports an error. With `isQuiet`, no process warning is emitted even if there is neither a logger nor a listener.
   */
  onError(error: GossipError, { isQuiet = false } = {}): void {
    this.#context.shards.report(error, this.#listener ?? (isQuiet ? () => {} : undefined));
  }

  report(code: GossipErrorCode, message: string): void {
    this.onError(new GossipError(code, `${this.#subject}: ${message}`));
  }

  /**
   * Reports an error after the peer has finished handling the current event, because application code must not run
   * while the store's state is being changed.
   */
  reportLater(code: GossipErrorCode, message: string): void {
    this.#afterStep(() => this.report(code, message));
  }

  /**
   * Reports a journal failure. It is not counted as a data loss, because no data is lost yet. It appears among the
   * store's warnings while it lasts.
   */
  onJournalFailed(fault: string): void {
    const error = new GossipError("STATE_LOST", `${this.#subject}: its journal ${fault}`);
    this.#afterStep(() => this.#context.shards.report(error, this.#listener, false));
  }

  #afterStep(call: () => void): void {
    const { mesh } = this.#context;
    mesh.run(() => mesh.context.later(call));
  }
}
