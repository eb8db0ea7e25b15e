// The comparison as tables.

import type { Contender } from "./contenders.js";
import { FIGURES, type FigureName, summarize, summaryText } from "./figures.js";
import type { Findings } from "./work.js";

/** The findings of every run, by cluster size and then by the contender's name. */
export type Results = Map<number, Map<string, Findings[]>>;

/** A table with its head. */
interface TextTable {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

const FIGURE_NAMES = Object.keys(FIGURES).filter((name): name is FigureName => name in FIGURES);

/** A table for each size, with a column for each contender. */
export function sizeTables(results: Results, contenders: readonly Contender[]): TextTable[] {
  return Array.from(results, ([peers, byName]) => {
    const here = contenders.filter(({ name }) => byName.has(name));
    const names = FIGURE_NAMES.filter((figure) =>
      here.some(({ name }) => summarize(figure, byName.get(name) ?? []) !== undefined),
    );
    return {
      title: `${peers} peers`,
      head: ["", ...here.map(({ title }) => title)],
      rows: names.map((figure) => [
        FIGURES[figure].title,
        ...here.map(({ name }) => summaryText(summarize(figure, byName.get(name) ?? []))),
      ]),
    };
  });
}
