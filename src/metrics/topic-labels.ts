// The values of the label `topic`. Any member can name topics, so their number needs a bound.

import type { TopicStats } from "../topics/topic-stats.js";

/** Topics that get series of their own. */
const MAX_TOPIC_LABELS = 100;

/** The label that all further topics share. */
export const OTHER_TOPICS = "_other";

/** Gives labels to the first topics that it sees. A topic keeps its label, so no counter falls. */
export class TopicLabels {
  readonly #named = new Set<string>();

  /** The same figures, with the label in place of each name. */
  apply(topics: readonly TopicStats[]): readonly TopicStats[] {
    for (const { name } of topics) {
      if (name !== "" && this.#named.size < MAX_TOPIC_LABELS) this.#named.add(name);
    }
    return topics.map((topic) =>
      this.#named.has(topic.name) ? topic : { ...topic, name: OTHER_TOPICS },
    );
  }
}
