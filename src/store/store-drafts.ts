// What the updates of one batch work on: a draft of the key, which is opened from one read and ends in one write.

import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";

/** The write that a batch of updates asks for. */
export interface Rewrite {
  /** The key's new value in the store's text encoding, or undefined to delete the key. */
  readonly value: string | undefined;
  /** The key's new lifetime, or 0 for none. If undefined, the key keeps its expiry. */
  readonly ttlMs: number | undefined;
}

/** A key's state while the updates of one batch change it. */
export interface Draft {
  readonly isChanged: boolean;
  /** The length of the text that each update decodes and encodes. It limits the size of a batch. */
  readonly characters: number;
  toRewrite(): Rewrite;
}

/** One update of a key. Consecutive updates with the same function `open` share a draft. */
export interface Change<Shared extends Draft = Draft, Result = unknown> {
  readonly open: (found: Answer, now: number, operation: Operation) => Shared;
  /** Changes the draft, and returns the update's result. It runs again after a conflict. */
  apply(draft: Shared, operation: Operation): Result;
  /** Whether the draft may be opened from the near cache, whose expiry times can miss a `touch`. */
  readonly mayUseCache?: boolean;
  /**
   * Set if the update only adds this amount to a number, and its result is the sum. The holder then does that without
   * a read, and `apply` runs only if the key holds something else.
   */
  readonly increment?: number | undefined;
}

/** The draft of `store.update`, which never deletes a key or changes its expiry. */
class TextDraft implements Draft {
  text: string | undefined;
  /** The operation of the first update that has changed the text. */
  creator: Operation | undefined;
  readonly #isNew: boolean;

  constructor({ value }: Answer) {
    this.text = value;
    this.#isNew = value === undefined;
  }

  get isChanged(): boolean {
    return this.creator !== undefined;
  }

  get characters(): number {
    return this.text?.length ?? 0;
  }

  toRewrite(): Rewrite {
    return { value: this.text, ttlMs: this.#isNew ? this.creator?.ttlMs : undefined };
  }
}

function openText(found: Answer): TextDraft {
  return new TextDraft(found);
}

/** Makes an update from a function of the key's encoded value. If the function returns undefined, nothing changes. */
export function textChange(
  change: (text: string | undefined) => string | undefined,
): Change<TextDraft, string | undefined> {
  return {
    open: openText,
    apply(draft, operation) {
      const text = change(draft.text);
      if (text === undefined) return draft.text;
      draft.creator ??= operation;
      draft.text = text;
      return text;
    },
  };
}
