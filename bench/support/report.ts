// How benchmarks print their results: as Markdown tables, which can be pasted into a document.

import { cpus, release, totalmem, type } from "node:os";
import { median } from "./statistics.js";

export type Figures = Readonly<Record<string, number | undefined>>;

export function describeMachine(): string {
  const cores = cpus();
  const model = cores[0]?.model.trim() ?? "unknown CPU";
  const memory = `${(totalmem() / 2 ** 30).toFixed(0)} GiB`;
  return `${cores.length} x ${model}, ${memory}, ${type()} ${release()}, Node ${process.version}`;
}

type Cells = readonly string[];

export function markdownTable(head: Cells, rows: readonly Cells[]): string[] {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
}

export function printTable(head: Cells, rows: readonly Cells[]): void {
  console.log(`${markdownTable(head, rows).join("\n")}\n`);
}

/** Prints one column for each set of figures, and one row for each figure's name. */
export function printColumns(sets: Readonly<Record<string, Figures>>): void {
  const all = Object.values(sets);
  const names = new Set(all.flatMap((figures) => Object.keys(figures)));
  const text = (value: number | undefined) =>
    value?.toLocaleString("en", { maximumSignificantDigits: 3 }) ?? "–";
  printTable(
    ["", ...Object.keys(sets)],
    Array.from(names, (name) => [name, ...all.map((figures) => text(figures[name]))]),
  );
}

/** Each figure's median over the rounds. */
export function medians(rounds: readonly Figures[]): Figures {
  const medianOf = (name: string): number => median(rounds.flatMap((round) => round[name] ?? []));
  return Object.fromEntries(Object.keys(rounds[0] ?? {}).map((name) => [name, medianOf(name)]));
}

/** The parts of a suite. Each gives the columns of one table. */
export type Parts = Readonly<Record<string, () => Promise<Record<string, Figures>>>>;

/** Returns the parts that `--only` names, or all, each with its name. */
export function chosenParts<Part>(
  parts: Readonly<Record<string, Part>>,
  only: string | undefined,
): [string, Part][] {
  const all = Object.keys(parts);
  return (only?.split(",") ?? all).map((name) => {
    const part = parts[name];
    if (part === undefined) throw new Error(`there is no part ${name}: give some of ${all}`);
    return [name, part];
  });
}

export async function printParts(parts: Parts, only: string | undefined): Promise<void> {
  for (const [, measure] of chosenParts(parts, only)) printColumns(await measure());
}
