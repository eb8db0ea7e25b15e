// The mutants that StrykerJS makes of the core and of the wire format, and a sample of them that a seed draws. Each
// is written as a patch of whole lines, as the mutants of rules are.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "@stryker-mutator/api/logging";
import { Instrumenter } from "@stryker-mutator/instrumenter";
import type { Patch } from "./patch.js";

const FOLDERS = ["src/core", "src/wire"];

/** A mutant of StrykerJS. */
export interface SampledMutant extends Patch {
  /** Where it is, and what is done there. */
  readonly name: string;
  readonly mutator: string;
  /** Where it is, as StrykerJS counts: lines from 0. */
  readonly location: Location;
  /** What StrykerJS puts there. */
  readonly replacement: string;
}

/** A part of a file. */
interface Location {
  readonly start: Position;
  readonly end: Position;
}

interface Position {
  readonly line: number;
  readonly column: number;
}

/** All mutants that there are, in order. */
export async function allMutants(): Promise<SampledMutant[]> {
  const names = (await Promise.all(FOLDERS.map(sourcesOf))).flat().sort();
  const texts = new Map(names.map((name) => [name, readFileSync(name, "utf8")]));
  const files = Array.from(texts, ([name, content]) => ({ name, content, mutate: true }));
  const options = { plugins: null, excludedMutations: [], ignorers: [] };
  const { mutants } = await new Instrumenter(SILENT).instrument(files, options);
  return mutants.map(({ fileName, mutatorName, location, replacement }) => {
    const text = texts.get(fileName) ?? "";
    const { line, column } = location.start;
    // StrykerJS replaces a node of the tree; as text, another operator would bind other operands.
    const code = mutatorName === "LogicalOperator" ? `(${replacement})` : replacement;
    return {
      name: `${fileName}:${line + 1}:${column + 1} ${mutatorName}: ${inOneLine(replacement)}`,
      mutator: mutatorName,
      location,
      replacement,
      ...patchOf(fileName, text, location, code),
    };
  });
}

/**
 * So many of them, drawn by that seed; in order. Each draws its lot by its own text, so that the sample and its known
 * survivors stay nearly the same while other code changes.
 */
export function draw(
  mutants: readonly SampledMutant[],
  count: number,
  seed: number,
): SampledMutant[] {
  const lots = mutants.map(({ file, from, to }, index) => {
    const hash = createHash("sha256").update(JSON.stringify([seed, file, from, to]));
    return { index, lot: hash.digest().readUInt32BE() };
  });
  const drawn = new Set(
    lots
      .sort((a, b) => a.lot - b.lot)
      .slice(0, count)
      .map(({ index }) => index),
  );
  return mutants.filter((_, index) => drawn.has(index));
}

/** The lines that the mutant is in, and as many before them as make them the only ones of their kind. */
function patchOf(file: string, text: string, { start, end }: Location, replacement: string): Patch {
  const lines = text.split("\n");
  const offsetOf = ({ line, column }: Position): number => lengthOf(lines, line) + column;
  const [from, to] = [offsetOf(start), offsetOf(end)];
  const ends = lengthOf(lines, end.line + 1);
  let first = start.line;
  const begins = (): number => lengthOf(lines, first);
  while (first > 0 && isRepeated(text, text.slice(begins(), ends))) first -= 1;
  return {
    file,
    from: text.slice(begins(), ends),
    to: text.slice(begins(), from) + replacement + text.slice(to, ends),
  };
}

/** How many characters the first `count` lines take. */
function lengthOf(lines: readonly string[], count: number): number {
  return lines.slice(0, count).reduce((sum, line) => sum + line.length + 1, 0);
}

function isRepeated(text: string, part: string): boolean {
  return text.indexOf(part) !== text.lastIndexOf(part);
}

function inOneLine(text: string): string {
  return text.replace(/\s+/g, " ");
}

async function sourcesOf(folder: string): Promise<string[]> {
  const files = await readdir(folder, { recursive: true });
  return files
    .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts"))
    .map((file) => join(folder, file));
}

const ignore = (): void => {};
const SILENT: Logger = {
  isTraceEnabled: () => false,
  isDebugEnabled: () => false,
  isInfoEnabled: () => false,
  isWarnEnabled: () => false,
  isErrorEnabled: () => false,
  isFatalEnabled: () => false,
  trace: ignore,
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  fatal: ignore,
};
