// The answers to the latest writes of one shard, so that a repeated call gets the same answer and takes no effect.

import type { Answer, Receipt } from "./store-frames.js";
import { ITEM_BYTES } from "./store-frames.js";

export const MAX_TIMEOUT_MS = 60_000;
/** All receipts of a shard travel in one frame. */
const MAX_RECEIPTS = 16_384;

interface Account {
  oldestId: number;
  usedAtMs: number;
  readonly byId: Map<number, Receipt>;
}

/** The receipts of one copy. */
export class Receipts {
  readonly #usage: { all: number };
  /** By caller. */
  readonly #accounts = new Map<number, Account>();
  #count = 0;

  constructor(usage: { all: number }) {
    this.#usage = usage;
  }

  /** `ended` means that the caller no longer waits for the call. */
  find(caller: number, id: number): Answer | "ended" | undefined {
    const account = this.#accounts.get(caller);
    if (account === undefined) return undefined;
    return id < account.oldestId ? "ended" : account.byId.get(id)?.answer;
  }

  all(): Receipt[] {
    return [...this.#accounts.values()].flatMap(({ byId }) => [...byId.values()]);
  }

  add(receipt: Receipt, now: number): void {
    const { caller, oldestId, answer } = receipt;
    const account = this.#accounts.get(caller) ?? { oldestId, usedAtMs: now, byId: new Map() };
    this.#accounts.set(caller, account);
    account.usedAtMs = now;
    if (oldestId > account.oldestId) {
      account.oldestId = oldestId;
      for (const id of account.byId.keys()) {
        if (id >= oldestId) break;
        this.#drop(account, id);
      }
    }
    if (!account.byId.has(answer.id)) this.#grow(1);
    account.byId.set(answer.id, receipt);
    if (this.#count > MAX_RECEIPTS) this.#halve();
  }

  /** For a write that is rolled back. */
  delete(caller: number, id: number): void {
    const account = this.#accounts.get(caller);
    if (account !== undefined) this.#drop(account, id);
  }

  /** Forgets the callers whose calls have all timed out by now. */
  dropIdle(now: number): void {
    for (const [caller, { usedAtMs, byId }] of this.#accounts) {
      if (now - usedAtMs < MAX_TIMEOUT_MS) continue;
      this.#grow(-byId.size);
      this.#accounts.delete(caller);
    }
  }

  #halve(): void {
    for (const [caller, account] of this.#accounts) {
      const ids = [...account.byId.keys()];
      for (const id of ids.slice(0, Math.ceil(ids.length / 2))) this.#drop(account, id);
      if (account.byId.size === 0) this.#accounts.delete(caller);
    }
  }

  #drop({ byId }: Account, id: number): void {
    if (byId.delete(id)) this.#grow(-1);
  }

  #grow(count: number): void {
    this.#count += count;
    this.#usage.all += count * ITEM_BYTES;
  }
}
