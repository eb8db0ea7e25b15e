// Receipts store the answers to a shard's recent calls, so that a retried call gets the same answer and is not executed
// twice.
//
// Invariant: a receipt is kept until its caller no longer waits for that call. A holder that has no space for receipts
// applies backpressure to callers.

import { assert } from "../../../base/core/assert.js";
import { setLatest } from "../../../base/core/collections/latest-entries.js";
import type { Caller, Receipt } from "../model/store-frames.js";
import { ITEM_BYTES } from "../model/store-record.js";

/** The maximum total size of the receipts in one frame: nearly a whole frame, less the space for one large record. */
export const RECEIPT_FRAME_BYTES = 1_000_000;
export const MAX_TIMEOUT_MS = 60_000;
/**
 * While the stored write results (receipts) of all its copies exceed this size, a holder admits only one write at a
 * time for each caller and shard.
 */
export const MAX_RECEIPT_BYTES = 64 * 1_024 * 1_024;
/**
 * A hard limit on the size of one shard's stored write results (receipts). Only a faulty holder would send this much.
 */
const MAX_SHARD_BYTES = 8 * MAX_RECEIPT_BYTES;
const MAX_IDLE_CALLERS = 1_024;

interface Account {
  oldestId: number;
  /** One more than the highest call id for which a result has been stored so far. */
  nextId: number;
  usedAtMs: number;
  readonly byId: Map<number, Receipt>;
}

export function sizeOfReceipt({ answer }: Receipt): number {
  return ITEM_BYTES + (answer.value?.length ?? 0);
}

/**
 * The results of recent writes to one copy of a shard (receipts). They are stored so that a retried call is not
 * executed twice.
 */
export class Receipts {
  bytes = 0;
  readonly #usage: { receiptBytes: number };
  /** The stored write results and call ids of each caller, by caller ID. */
  readonly #accounts = new Map<number, Account>();
  /**
   * For each idle caller, a call id: all of the caller's calls with a lower id have completed. This detects a duplicate
   * of a completed call, which may still arrive over a link that was stalled.
   */
  readonly #idle = new Map<number, number>();

  constructor(usage: { receiptBytes: number }) {
    this.#usage = usage;
  }

  find(caller: number, id: number): Receipt | undefined {
    return this.#accounts.get(caller)?.byId.get(id);
  }

  /** Returns the receipts that hold the earlier parts of a receipt's answer, in their order. */
  partsOf({ caller, answer }: Receipt): Receipt[] {
    const parts: Receipt[] = [];
    for (;;) {
      const part = this.find(caller, answer.id + 1 + parts.length);
      if (part?.answer.outcome !== "part") return parts;
      parts.push(part);
    }
  }

  /** Whether the caller no longer waits for the call. */
  hasEnded(caller: number, id: number): boolean {
    return id < (this.#accounts.get(caller)?.oldestId ?? this.#idle.get(caller) ?? 0);
  }

  /**
   * Handles a call from an idle caller that is already recorded as completed, and so appears to be a delayed duplicate.
   * The caller's record of completed calls is then set to expire after the maximum call timeout. A stalled link
   * delivers all its duplicates within that time. If such calls keep arriving for longer, they are new calls, and the
   * record came from forged data.
   */
  onDelayedDuplicate(caller: number, now: number): void {
    const oldestId = this.#idle.get(caller);
    if (oldestId === undefined || this.#accounts.has(caller)) return;
    this.#accounts.set(caller, { oldestId, nextId: 0, usedAtMs: now, byId: new Map() });
  }

  all(): Receipt[] {
    return [...this.#accounts.values()].flatMap(({ byId }) => [...byId.values()]);
  }

  committed(): Receipt[] {
    return this.all().filter(({ isPending }) => isPending !== true);
  }

  /**
   * Adds an age to each stored write result (receipt), for sending to another member. Without ages, the receipts of a
   * shard that keeps moving would never expire.
   */
  withAges(receipts: readonly Receipt[], now: number): readonly Receipt[] {
    return receipts.map((receipt) => {
      const usedAtMs = this.#accounts.get(receipt.caller)?.usedAtMs ?? now;
      return { ...receipt, ageMs: Math.max(0, Math.floor(now - usedAtMs)) };
    });
  }

  /**
   * Stores a write's result (receipt), and drops the results for which the same caller no longer waits. The new result
   * is not stored if the caller no longer waits for it either.
   */
  add(receipt: Receipt, now: number): void {
    const { caller, oldestId, answer, ageMs } = receipt;
    this.release(receipt);
    const account = this.#accounts.get(caller) ?? {
      oldestId,
      nextId: 0,
      usedAtMs: now,
      byId: new Map(),
    };
    if (answer.id < account.oldestId || this.bytes > MAX_SHARD_BYTES) return;
    const old = account.byId.get(answer.id);
    this.#accounts.set(caller, account);
    // All stored results of one caller expire together, counted from `usedAtMs`. A result that another member sent
    // carries its age, so backdate `usedAtMs` by that age. Do not backdate if this copy has the result of a later call,
    // because that result would expire too early.
    if (ageMs === undefined) account.usedAtMs = now;
    else if (answer.id + 1 >= account.nextId) account.usedAtMs = now - ageMs;
    account.nextId = Math.max(account.nextId, answer.id + 1);
    account.byId.set(answer.id, ageMs === undefined ? receipt : { ...receipt, ageMs: undefined });
    this.#grow(sizeOfReceipt(receipt) - (old === undefined ? 0 : sizeOfReceipt(old)));
  }

  /**
   * Adds the stored write results (receipts) of another copy of the shard. If both copies have a result for the same
   * call, this copy's result is kept, because the other copy's write may have been rolled back.
   */
  merge(receipts: readonly Receipt[], now: number): void {
    for (const receipt of receipts) {
      const { caller, answer } = receipt;
      const isKnown =
        this.hasEnded(caller, answer.id) || this.find(caller, answer.id) !== undefined;
      if (!isKnown) this.add(receipt, now);
    }
  }

  /** Drops the stored write results for which the caller no longer waits. Returns true if there were any. */
  release({ caller, oldestId }: Caller): boolean {
    const account = this.#accounts.get(caller);
    if (account === undefined || oldestId <= account.oldestId) return false;
    const { size } = account.byId;
    account.oldestId = oldestId;
    for (const receipt of account.byId.values()) {
      if (receipt.answer.id >= oldestId) break;
      this.delete(receipt);
    }
    return account.byId.size < size;
  }

  /**
   * Drops a stored write result, compared by object identity. A no-op if another result for the same call has replaced
   * it.
   */
  delete(receipt: Receipt): void {
    const byId = this.#accounts.get(receipt.caller)?.byId;
    if (byId?.get(receipt.answer.id) !== receipt) return;
    byId.delete(receipt.answer.id);
    this.#grow(-sizeOfReceipt(receipt));
  }

  /** Drops the stored write results of the callers whose calls have all timed out by now. */
  dropIdle(now: number): void {
    for (const [caller, { usedAtMs, nextId, byId }] of this.#accounts) {
      if (now - usedAtMs < MAX_TIMEOUT_MS) continue;
      this.release({ caller, oldestId: Infinity });
      assert(byId.size === 0, "an idle caller leaves no receipt");
      this.#accounts.delete(caller);
      setLatest(this.#idle, caller, nextId, MAX_IDLE_CALLERS);
    }
  }

  #grow(bytes: number): void {
    this.bytes += bytes;
    this.#usage.receiptBytes += bytes;
    assert(this.bytes >= 0, "each receipt is dropped once");
  }
}
