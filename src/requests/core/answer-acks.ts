// Tells members which requests they may forget. The ids travel with the next request.

import { MAX_ENDED } from "./message.js";

/** The ids that wait for one member. It forgets further requests at their deadline. */
const MAX_WAITING = 64 * MAX_ENDED;
/** The number of recent ids that every forwarded question carries. */
const MAX_FORWARDED = 64;

const NONE: readonly number[] = [];

/** The ids of ended requests. */
export class AnswerAcks {
  readonly #waiting = new Map<string, number[]>();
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

  take(address: string): readonly number[] {
    const ids = this.#waiting.get(address);
    return ids === undefined || ids.length === 0 ? NONE : ids.splice(-MAX_ENDED);
  }

  forget(address: string): void {
    this.#waiting.delete(address);
  }
}
