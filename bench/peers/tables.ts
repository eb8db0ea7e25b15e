// The comparison as tables.

import type { Contender } from "./contenders.js";
import { FIGURES, type FigureName, summarize, summaryText } from "./figures.js";
import { goalRows, type Results } from "./goals.js";

/** What came out, and how. */
export interface Report {
  readonly results: Results;
  /** What a Node takes that only listens. */
  readonly bareMb: number;
  readonly contenders: readonly Contender[];
}

/** A table with its head. */
export interface TextTable {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

const FIGURE_NAMES = Object.keys(FIGURES).filter((name): name is FigureName => name in FIGURES);

/** Whether each goal is met. */
export function goalTable({ results, bareMb }: Report): TextTable {
  const verdict = (met: boolean | undefined): string => (met === true ? "yes" : "no");
  return {
    title: "Goals",
    head: ["ratio of medians", "came out", "goal", "met"],
    rows: goalRows(results, bareMb).map(({ what, ratio, goal, met }) => [
      what,
      ratio,
      goal,
      met === undefined ? "open" : verdict(met),
    ]),
  };
}

/** A table for each size, with a column for each contender. */
export function sizeTables({ results, contenders }: Report): TextTable[] {
  return Array.from(results, ([peers, byName]) => {
    const here = contenders.filter(({ name }) => byName.has(name));
    const names = FIGURE_NAMES.filter((figure) =>
      here.some(({ name }) => summarize(figure, byName.get(name) ?? []) !== undefined),
    );
    return {
      title: peers === 1 ? "One peer, and one that crashes" : `${peers} peers`,
      head: ["", ...here.map(({ title }) => title)],
      rows: names.map((figure) => [
        FIGURES[figure].title,
        ...here.map(({ name }) => summaryText(summarize(figure, byName.get(name) ?? []))),
      ]),
    };
  });
}
