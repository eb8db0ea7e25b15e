// Deletes the pages of discarded sequences. A batch deletes only so many, because deleting a long collection at once
// would stall the primary and its backup. The references to the other pages wait in a hidden list for later batches.

import { firstNumberIn, idIn, PageChain, type Records, referenceOf, workOf } from "./page-chain.js";
import type { Value } from "./value.js";

/** The work that one batch may spend here, in the unit of `workOf`. */
const BATCH_WORK = 16 * 1_048_576;

/** The hidden key of the references. */
export interface TrashKey {
  find(): Value | undefined;
  create(): Value;
  delete(value: Value): void;
}

export class Trash {
  readonly #records: Records;
  readonly #key: TrashKey;
  #workLeft = BATCH_WORK;
  /** Saves each batch two lookups of the key. */
  #isKnownEmpty = false;

  constructor(records: Records, key: TrashKey) {
    this.#records = records;
    this.#key = key;
  }

  /** If it is not, the store's used bytes are about to fall. */
  get isEmpty(): boolean {
    return this.#find() === undefined;
  }

  get size(): number {
    return this.#find()?.size ?? 0;
  }

  /** Call it at the start of each batch that may write. */
  step(): void {
    this.#workLeft = BATCH_WORK;
    const value = this.#find();
    if (value === undefined) return;
    const references = value.sequence(0);
    while (references.size > 0 && this.#workLeft > 0) {
      const rest = this.#deletePages(references.at(0) as string);
      references.splice(0, 1, rest === undefined ? [] : [rest]);
    }
    if (references.size === 0) this.#key.delete(value);
  }

  add(reference: string): void {
    const rest = this.#deletePages(reference);
    if (rest === undefined) return;
    this.#isKnownEmpty = false;
    (this.#key.find() ?? this.#key.create()).sequence(0).push(rest);
  }

  #find(): Value | undefined {
    const value = this.#isKnownEmpty ? undefined : this.#key.find();
    this.#isKnownEmpty = value === undefined;
    return value;
  }

  /** Returns the reference to the pages that are left. A merge of two copies may have deleted some already. */
  #deletePages(reference: string): string | undefined {
    const chain = new PageChain(this.#records, idIn(reference));
    for (let number = firstNumberIn(reference); number !== 0;) {
      if (this.#workLeft <= 0) return referenceOf(chain.id, number, false);
      const found = chain.find(number);
      if (found === undefined) return undefined;
      this.#workLeft -= workOf(found.page);
      chain.deletePage(found.page);
      chain.deleteGroup(number);
      number = found.nextNumber;
    }
    return undefined;
  }
}
