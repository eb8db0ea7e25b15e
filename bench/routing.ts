// How soon clients avoid a sick member, and duplicate cron runs.
//
//   --only faults|cron   --rounds 3 (faults)   --runs 10000 (cron)

import { parseArgs } from "node:util";
import { cronRows } from "./routing/cron.js";
import { faultRows } from "./routing/faults.js";
import type { Row } from "./routing/row.js";
import { printTable } from "./support/report.js";

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    rounds: { type: "string", default: "3" },
    runs: { type: "string", default: "10000" },
  },
});

const PARTS: Readonly<Record<string, () => Promise<Row[]> | Row[]>> = {
  faults: () => faultRows(Number(values.rounds)),
  cron: () => cronRows(Number(values.runs)),
};

for (const name of values.only ?? Object.keys(PARTS)) {
  const part = PARTS[name];
  if (part === undefined) throw new Error(`--only takes ${Object.keys(PARTS).join(", ")}`);
  printTable(["measured", "ours", "goal", "met"], (await part()).map(cellsOf));
}

function cellsOf({ what, ours, unit, atMost }: Row): string[] {
  const shown = (figure: number): string =>
    `${Number(figure.toFixed(figure < 20 ? 2 : 0))} ${unit ?? ""}`.trim();
  if (atMost === undefined) return [what, shown(ours), "–", "–"];
  return [what, shown(ours), `≤ ${shown(atMost)}`, ours <= atMost ? "yes" : "no"];
}
