// Acknowledges completed requests, so that the member that served them can drop their cached answers. The ids of the
// completed requests are piggybacked on the next request to that member.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { MAX_ENDED } from "./message.js";

/**
 * The maximum number of completed requests that are queued for acknowledgement to one member. Further requests are not
 * acknowledged, so that member keeps their cached answers until the requests' deadlines.
 */
const MAX_WAITING = 64 * MAX_ENDED;
/**
 * A request to many members (a question) that goes through relays also acknowledges earlier completed questions, by
 * carrying their ids. This is the maximum number of such ids.
 */
const MAX_FORWARDED = 64;

/**
 * How long this peer remembers a request that its caller has abandoned. During this time a stuck link may still deliver
 * the request, so this peer repeats the cancellation on each new link to the receiver.
 */
const ABANDONED_MS = 180_000;
const MAX_ABANDONED = 4_096;

const NONE: readonly number[] = [];

/** Collects the ids of completed and abandoned requests, until they can be reported to the serving members. */
export class AnswerAcks {
  readonly #waiting = new Map<string, number[]>();
  readonly #abandoned = new Map<number, { readonly address: string; readonly atMs: number }>();
  /** The ids of the most recently completed questions (requests to many members) that went through relays. */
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
   * Returns the ids of the requests to `address` that this peer has recently abandoned. On a new link to that member,
   * this peer cancels these requests before it sends anything else. Otherwise an abandoned request that was delayed on
   * the old link could run after later requests.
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
