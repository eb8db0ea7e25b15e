// `npm run bench:spread -- [--write]`: in the simulator, what messages cost with each threshold of their dissemination
// lower and higher than it is, and as entries of the membership table. With --write the tables go into docs/ALGORITHM.md.

import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { bundle } from "../scripts/mutants/bundle.js";
import { significant } from "./peers/figures.js";
import { markdownTable, writeSection } from "./section.js";
import { type Cost, LOADS, type Spread, STEADY } from "./spread/loads.js";

const ALGORITHM_FILE = fileURLToPath(new URL("../docs/ALGORITHM.md", import.meta.url));
const TIMING_FILE = "src/core/messages/topic-timing.ts";
/** Each threshold, and by what it is multiplied. */
const FACTORS = [
  ["SMALL_BYTES", [1 / 8, 8]],
  ["SPARE_COPIES_PER_SECOND", [1 / 100, 10]],
  ["PUSH_PERIOD_MS", [1 / 5, 4]],
  ["ANNOUNCE_PERIOD_MS", [1 / 4, 4]],
  ["GRAFT_DELAY_MS", [1 / 10, 4]],
] as const;

const { values } = parseArgs({ options: { write: { type: "boolean", default: false } } });
const variants = FACTORS.flatMap(([name, factors]) =>
  factors.map((factor) => ({
    title: `\`${name}\` × ${factor}`,
    file: TIMING_FILE,
    from: `const ${name} = `,
    to: `const ${name} = ${factor} * `,
  })),
);
const worker = await bundle("bench/spread/worker.ts", "spread", variants);
const printed = execFileSync(process.execPath, [worker, `${variants.length}`], {
  encoding: "utf8",
});
const { byTable, byVariant }: Spread = JSON.parse(printed);

await show(
  "thresholds",
  ["p99 in ms; copies; frames", ...LOADS.map(({ name }) => name)],
  byVariant.map((costs, index) => [
    variants[index - 1]?.title ?? "**as they are**",
    ...costs.map(({ p99Ms, copies, frames }) =>
      [p99Ms, copies, frames].map(significant).join("; "),
    ),
  ]),
);
await show(
  "table-or-logs",
  [
    STEADY.name,
    "p99, ms",
    "copies",
    "frames",
    "bytes",
    "seen, %",
    "differences found by exchanges",
  ],
  [
    ["as entries of the table", ...cellsOf(byTable)],
    ["as logs", ...cellsOf(byVariant[0]?.[LOADS.indexOf(STEADY)])],
  ],
);

function cellsOf(cost: Cost | undefined): string[] {
  if (cost === undefined) return [];
  const { p99Ms, copies, frames, bytes, deliveredPercent, differences } = cost;
  return [p99Ms, copies, frames, bytes, deliveredPercent, differences].map(significant);
}

async function show(section: string, head: string[], rows: string[][]): Promise<void> {
  const table = markdownTable(head, rows);
  console.log(`${table.join("\n")}\n`);
  if (values.write) await writeSection(section, table, ALGORITHM_FILE);
}
