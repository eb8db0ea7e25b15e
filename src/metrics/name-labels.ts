// The labels of topics, stores and shards. Any member can name those, so their number needs a bound.

/** Names that get series of their own. */
const MAX_LABELS = 100;

/** The label that all further names share. */
export const OTHER_NAMES = "_other";

/** Gives labels to the first names that it sees. A name keeps its label, so no counter falls. */
export class NameLabels {
  readonly #named = new Set<string>();

  /** The same figures, with the label in place of each name. */
  apply<Stats extends { readonly name: string }>(all: readonly Stats[]): readonly Stats[] {
    for (const { name } of all) {
      if (name !== "" && this.#named.size < MAX_LABELS) this.#named.add(name);
    }
    return all.map((each) => (this.#named.has(each.name) ? each : { ...each, name: OTHER_NAMES }));
  }
}
