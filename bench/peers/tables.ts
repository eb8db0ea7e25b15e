// The comparison as tables.

import type { Contender } from "./contenders.js";
import { FIGURES, type FigureName, significant, summarize, summaryText } from "./figures.js";
import type { FloorCosts } from "./floors.js";
import { goalRows, type Results } from "./goals.js";

/** What came out, and how. */
export interface Report {
  readonly results: Results;
  readonly floors: FloorCosts | undefined;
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
export function goalTable({ results, floors, bareMb }: Report): TextTable {
  const verdict = (met: boolean | undefined): string => (met === true ? "yes" : "no");
  return {
    title: "Goals",
    head: ["ratio of medians", "came out", "goal", "met"],
    rows: goalRows(results, floors, bareMb).map(({ what, ratio, goal, met }) => [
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

/** What a message costs, in microseconds of CPU of both sides. */
export function floorTable({ floors }: Report): TextTable | undefined {
  if (floors === undefined) return;
  const row = (what: string, costMs: number): readonly string[] => [
    what,
    significant(1_000 * costMs),
    significant(costMs / floors.http2),
    significant(costMs / floors.udp),
  ];
  return {
    title: "A message",
    head: ["a small message, both sides", "CPU, µs", "over raw HTTP/2", "over raw UDP"],
    rows: [
      row("on a link of ours, encoded and decoded", floors.link),
      row("raw frame of node:http2", floors.http2),
      row("raw UDP datagram", floors.udp),
    ],
  };
}
