// Acknowledges completed requests, so that the serving member can drop their cached answers. The ids are piggybacked on
// the next request to that member.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { MAX_ENDED } from "./message.js";

/**
 * Maximum number of ids queued for one member. Further requests are not acknowledged, so the member drops them at their
 * deadline.
 */
const MAX_WAITING = 64 * MAX_ENDED;
/** The number of recent ids that every forwarded question carries. */
const MAX_FORWARDED = 64;

/**
 * How long an abandoned request is remembered, because a stuck link may deliver it this long after its caller has
 * stopped waiting.
 */
const ABANDONED_MS = 180_000;
const MAX_ABANDONED = 4_096;

const NONE: readonly number[] = [];

/** Collects the ids of completed and abandoned requests, until they can be reported to the serving members. */
export class AnswerAcks {
  readonly #waiting = new Map<string, number[]>();
  readonly #abandoned = new Map<number, { readonly address: string; readonly atMs: number }>();
  /** The ids of the most recently completed questions that were forwarded through other members. */
  forwarded = NONE;

  addForwarded(id: number): void {
    this.forwarded = [...this.forwarded, id].slice(-MAX_FORWARDED);
  }

  add(address: string, id: number): void {
    const ids = this.#waiting.get(address);
    if (ids === undefined) this.#waiting.set(address, [id]);
    else if (ids.length < MAX_WAITING) ids.push(id);
  }

  addAbandoned(address: string, id: number, now: number): void {
    setLatest(this.#abandoned, id, { address, atMs: now }, MAX_ABANDONED);
  }

  /**
   * Returns the recently abandoned requests to a member. They are cancelled first on a new link, because a delayed copy
   * on the old link could otherwise run after later requests.
   */
  abandonedAt(address: string, now: number): readonly number[] {
    const ids: number[] = [];
    for (const [id, abandoned] of this.#abandoned) {
      if (now - abandoned.atMs > ABANDONED_MS) this.#abandoned.delete(id);
      else if (abandoned.address === address) ids.push(id);
    }
    return ids;
  }

  take(address: string): readonly number[] {
    const ids = this.#waiting.get(address);
    return ids === undefined || ids.length === 0 ? NONE : ids.splice(-MAX_ENDED);
  }

  forget(address: string): void {
    this.#waiting.delete(address);
  }
}
