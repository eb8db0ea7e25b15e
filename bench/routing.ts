// `npm run bench:routing`: how soon the real grpc-js, undici and socket.io stop calling a member that is sick or dead,
// what an owner costs to look up, and how often a scheduled job runs twice.

import { parseArgs } from "node:util";
import { cronRows } from "./routing/cron.js";
import { faultRows } from "./routing/faults.js";
import { ownerRows } from "./routing/owners.js";
import type { Row } from "./routing/row.js";
import { describeMachine, markdownTable, writeSection } from "./section.js";

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    rounds: { type: "string", default: "3" },
    runs: { type: "string", default: "10000" },
    write: { type: "boolean", default: false },
  },
});

const PARTS: Readonly<Record<string, () => Promise<Row[]> | Row[]>> = {
  owners: ownerRows,
  faults: () => faultRows(Number(values.rounds)),
  cron: () => cronRows(Number(values.runs)),
};

for (const name of values.only ?? Object.keys(PARTS)) {
  const part = PARTS[name];
  if (part === undefined) throw new Error(`--only takes ${Object.keys(PARTS).join(", ")}`);
  const table = markdownTable(["measured", "ours", "goal", "met"], (await part()).map(cellsOf));
  const command = ["npm run bench:routing --", ...process.argv.slice(2)].join(" ");
  const lines = [`\`${command}\`; ${describeMachine()}.`, "", ...table];
  console.log(lines.join("\n"));
  if (values.write) await writeSection(`routing-${name}`, lines);
}

function cellsOf({ what, ours, unit, atMost }: Row): string[] {
  const shown = (figure: number): string =>
    `${Number(figure.toFixed(figure < 20 ? 2 : 0))} ${unit ?? ""}`.trim();
  if (atMost === undefined) return [what, shown(ours), "–", "–"];
  return [what, shown(ours), `≤ ${shown(atMost)}`, ours <= atMost ? "yes" : "no"];
}
