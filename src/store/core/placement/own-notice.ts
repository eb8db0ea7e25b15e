// This holder's entries in the tables from which the others plan.

import { bytesOfText } from "../../../base/core/byte-text.js";
import { encodeFields } from "../../../base/core/json-fields.js";
import type { HolderNotice } from "../cluster/holder-notice.js";
import { NO_NOTICE, textOfNotice } from "../cluster/holder-notice.js";
import type { StoreContext } from "../cluster/store-context.js";
import { NOTICES_TABLE, PROBATION_TABLE } from "../cluster/store-directory.js";
import type { ProbationNotice } from "./hashed-probation.js";

const NO_NOTICE_TEXT = textOfNotice(NO_NOTICE);

type Context = Pick<StoreContext, "registry" | "directory">;

/** Writes an entry only when it changes. */
export class OwnNotice {
  current = NO_NOTICE;
  readonly #context: Context;
  #text = NO_NOTICE_TEXT;
  #probation: ProbationNotice | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  change(change: Partial<HolderNotice>, now: number): void {
    const { registry, directory } = this.#context;
    this.current = { ...this.current, ...change };
    const text = textOfNotice(this.current);
    if (text === this.#text) return;
    this.#text = text;
    if (text === NO_NOTICE_TEXT) registry.delete(NOTICES_TABLE, directory.name, now);
    else registry.set(NOTICES_TABLE, directory.name, bytesOfText(text), now);
  }

  setProbation(notice: ProbationNotice | undefined, now: number): void {
    const { registry, directory } = this.#context;
    if (notice === this.#probation) return;
    this.#probation = notice;
    if (notice === undefined) registry.delete(PROBATION_TABLE, directory.name, now);
    else registry.set(PROBATION_TABLE, directory.name, encodeFields([notice]), now);
  }
}
