// Limits the cardinality of the labels for topics, stores and shards. Any member can create new names for them, so the
// number of label values needs a bound.

/** The maximum number of names that get their own series. */
const MAX_LABELS = 100;

/** The label value shared by all topic, store or shard group names beyond the first `MAX_LABELS`. */
export const OTHER_NAMES = "_other";

/**
 * Limits the cardinality of a metric label: the first `MAX_LABELS` topic, store or shard group names become label
 * values, and later names share `OTHER_NAMES`. A name never changes its label, because that would make a counter
 * decrease.
 */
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
