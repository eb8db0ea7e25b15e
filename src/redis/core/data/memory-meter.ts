// Estimates the heap that the running command, transaction or script takes, and refuses it beyond a limit. It counts
// where items are decoded, handed out and written, so it covers every command, and it does not depend on garbage.

import type { Refusal } from "../replies.js";

/** The heap that each of these takes in addition to its bytes. */
export const HEAP_BYTES = {
  decodedItem: 40,
  /** An item that a command has got, with what the command builds of it. */
  lentItem: 64,
  /** A record that is written or deleted, until the backup has it. */
  record: 300,
  changedValue: 600,
} as const;

export class MemoryMeter {
  #limitBytes = Infinity;
  #refusal: Refusal | undefined;
  #keptBytes = 0;
  #lentBytes = 0;

  get bytes(): number {
    return this.#keptBytes + this.#lentBytes;
  }

  /** Starts to count from 0. Without arguments nothing is refused, as for work that is done in steps. */
  restart(limitBytes = Infinity, refusal?: Refusal): void {
    this.#limitBytes = limitBytes;
    this.#refusal = refusal;
    this.#keptBytes = 0;
    this.#lentBytes = 0;
  }

  /** Counts memory that stays in use until the batch ends. */
  keep(bytes: number): void {
    this.#keptBytes += bytes;
    this.#check();
  }

  /** Counts memory that stays in use until a command's reply has been passed on. */
  lend(bytes: number): void {
    this.#lentBytes += bytes;
    this.#check();
  }

  /** Refuses early if this much more is going to be counted. */
  expect(bytes: number): void {
    if (this.bytes + bytes > this.#limitBytes) throw this.#refusal;
  }

  /** Call it when a script has got a command's reply. */
  onReplyPassed(): void {
    this.#lentBytes = 0;
  }

  #check(): void {
    if (this.bytes > this.#limitBytes) throw this.#refusal;
  }
}
