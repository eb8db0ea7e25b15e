// Limits the cardinality of the labels for topics, stores and shards. Any member can create new names for them, so the
// number of label values needs a bound.

/** The maximum number of names that get their own series. */
const MAX_LABELS = 100;

/** The label that all further names share. */
export const OTHER_NAMES = "_other";

/** Gives the first `MAX_LABELS` names their own label. A name never changes its label, so counters never decrease. */
export class NameLabels {
  readonly #named = new Set<string>();

  /** Returns the statistics with `OTHER_NAMES` in place of each name that has no label of its own. */
  apply<Stats extends { readonly name: string }>(all: readonly Stats[]): readonly Stats[] {
    for (const { name } of all) {
      if (name !== "" && this.#named.size < MAX_LABELS) this.#named.add(name);
    }
    return all.map((each) => (this.#named.has(each.name) ? each : { ...each, name: OTHER_NAMES }));
  }
}
