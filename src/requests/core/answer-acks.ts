// Tells members which requests they may forget. The ids travel with the next request.

import { setLatest } from "../../base/core/latest-entries.js";
import { MAX_ENDED } from "./message.js";

/** The ids that wait for one member. It forgets further requests at their deadline. */
const MAX_WAITING = 64 * MAX_ENDED;
/** The number of recent ids that every forwarded question carries. */
const MAX_FORWARDED = 64;

/** A stuck link may deliver a request this long after its caller has given up. */
const ABANDONED_MS = 180_000;
const MAX_ABANDONED = 4_096;

const NONE: readonly number[] = [];

/** The ids of ended requests. */
export class AnswerAcks {
  readonly #waiting = new Map<string, number[]>();
  readonly #abandoned = new Map<number, { readonly address: string; readonly atMs: number }>();
  /** The latest questions that ended after they went through other members. */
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

  /** A new link cancels these first, or a copy on the old link could run after later requests. */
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
