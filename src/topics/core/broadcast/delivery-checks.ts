// Answers publishers' delivery checks. A check lists log heads, and this peer confirms it once its own logs have
// reached those heads.

import type { TopicCheck } from "../model/topic-frames.js";
import { CHECK_STUCK_MS, UNPRESSURED_STALL_MS } from "../model/topic-timing.js";
import type { PartsContext } from "../state/parts-context.js";
import type { TopicOverlay } from "./topic-overlay.js";

/** The limit on heads in unconfirmed checks, over all links together. Each check itself counts as one extra head. */
const MAX_WAITING_HEADS = 524_288;

/** The unconfirmed checks that arrived on one link, oldest first, and the progress of the oldest. */
interface PendingChecks {
  readonly checks: TopicCheck[];
  /**
   * `index` is the position, in the oldest check, of the first head that we have not reached. `reached` is our own head
   * in that log.
   */
  index: number;
  reached: number;
  movedAtMs: number;
  announceAtMs: number;
  /**
   * Whether the oldest check's heads have been passed to the overlay as an announcement, to request the missing
   * messages.
   */
  isAnnounced: boolean;
}

/** The delivery checks that this peer has received and not yet confirmed. */
export class DeliveryChecks {
  readonly #context: PartsContext;
  readonly #overlay: TopicOverlay;
  readonly #waiting = new Map<number, PendingChecks>();
  #count = 0;

  constructor(context: PartsContext, overlay: TopicOverlay) {
    this.#context = context;
    this.#overlay = overlay;
  }

  get nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const { announceAtMs } of this.#waiting.values()) atMs = Math.min(atMs, announceAtMs);
    return atMs;
  }

  onCheck(linkId: number, address: string, check: TopicCheck, now: number): void {
    if (this.#count >= MAX_WAITING_HEADS) return this.#context.reject("too-many-records", address);
    const waiting = this.#waiting.get(linkId) ?? {
      checks: [],
      index: 0,
      reached: 0,
      movedAtMs: now,
      announceAtMs: now + CHECK_STUCK_MS,
      isAnnounced: false,
    };
    waiting.checks.push(check);
    this.#count += 1 + check.heads.length;
    this.#waiting.set(linkId, waiting);
  }

  onLinkOver(linkId: number): void {
    for (const { heads } of this.#waiting.get(linkId)?.checks ?? [])
      this.#count -= 1 + heads.length;
    this.#waiting.delete(linkId);
  }

  /** Confirms the checks whose heads have been reached. Call it after each step. */
  update(now: number): void {
    for (const [linkId, waiting] of this.#waiting) {
      const { checks } = waiting;
      for (
        let check = checks[0];
        check !== undefined && this.#isReached(linkId, waiting, check, now);
        check = checks[0]
      ) {
        checks.shift();
        this.#count -= 1 + check.heads.length;
        waiting.index = 0;
        waiting.isAnnounced = false;
        if (check.id !== 0) this.#context.send(linkId, { type: "topic-confirm", id: check.id });
      }
      if (checks.length === 0) this.#waiting.delete(linkId);
    }
  }

  #isReached(linkId: number, waiting: PendingChecks, { heads }: TopicCheck, now: number): boolean {
    const { table } = this.#context;
    for (let head = heads[waiting.index]; head !== undefined; head = heads[waiting.index]) {
      const reached = table.find(head)?.log.head;
      // If the full table refuses a log, its head can never be reached, so treat it as done. The log's subscribers get
      // a gap.
      const isRefused = reached === undefined && waiting.isAnnounced && table.isFull;
      const isDone = (reached ?? 0) >= head.head || isRefused;
      if (isDone || (reached ?? 0) !== waiting.reached) {
        waiting.reached = isDone ? 0 : (reached ?? 0);
        waiting.movedAtMs = now;
        waiting.announceAtMs = now + CHECK_STUCK_MS;
      }
      if (isDone) waiting.index += 1;
      else if (now < waiting.announceAtMs) return false;
      // The publisher stopped waiting for this check long ago. Confirm it, so that it does not block later checks.
      else if (now - waiting.movedAtMs > UNPRESSURED_STALL_MS) return true;
      else {
        waiting.announceAtMs = now + CHECK_STUCK_MS;
        waiting.isAnnounced = true;
        // Handle the missing heads as an announcement from the publisher, so that we request the messages from it.
        const news = { heads: heads.slice(waiting.index), isUrgent: true, isAsking: false };
        this.#overlay.onFrame(linkId, { type: "topic-heads", ...news }, now);
      }
    }
    return true;
  }
}
