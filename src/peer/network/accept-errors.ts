// Counts and logs inbound connections that failed before their first byte was read.

import type { Logger } from "../../base/logger.js";

/** Counts and logs the connections that were not accepted. */
export class AcceptErrors {
  readonly #logger: Logger;
  failed = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  onFailed(reason: string): void {
    this.failed += 1;
    this.#logger.warn({ reason }, `a connection was not accepted: ${reason}`);
  }
}
