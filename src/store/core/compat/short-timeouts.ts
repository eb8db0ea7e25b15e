// Members that run library version 0.3.0 do not announce that their call timeout is short, so a holder detects it from
// their calls.

import type { Call } from "../model/store-frames.js";
import { SHORT_TIMEOUT_MS } from "../model/store-frames.js";
import type { Dialect } from "./dialect.js";

const REMEMBERED_MS = 3_600_000;

/**
 * Remembers whether a holder has recently received a call with a short timeout while the cluster may include an older
 * release, which does not announce such timeouts in advance.
 */
export class UnannouncedTimeouts {
  #untilMs = Number.NEGATIVE_INFINITY;

  onCall({ timeoutMs }: Call, dialect: Dialect, now: number): void {
    if (!dialect.announcesShortTimeout && timeoutMs < SHORT_TIMEOUT_MS)
      this.#untilMs = now + REMEMBERED_MS;
  }

  hasShortOne(now: number): boolean {
    return now < this.#untilMs;
  }
}
