// Computes line coverage of the sources from V8's counts for the built files, through their source maps.

import { readFileSync } from "node:fs";
import { SourceMap, type SourceMapPayload, type SourceMapping } from "node:module";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import { LIBRARY, type ScriptCoverage } from "./run-coverage.js";

/** An executable source line that no simulation executed. */
interface UnreachedLine {
  readonly line: number;
  /** The trimmed source line. */
  readonly text: string;
  /**
   * The name of the innermost named function that contains the line. It is empty for top-level code. It is also empty
   * in a class that was never instantiated, because V8 does not report such a class's methods separately.
   */
  readonly functionName: string;
}

/** The coverage of one file. */
export interface FileCoverage {
  /** The path in the library, such as `src/legacy/core/legacy-core.ts`. */
  readonly file: string;
  /** The number of executable lines. */
  readonly lines: number;
  readonly unreached: readonly UnreachedLine[];
  /**
   * The unreached lines, merged into ranges. A range may span non-executable lines, but never a line that was reached.
   */
  readonly unreachedRanges: readonly (readonly [first: number, last: number])[];
  /** Lines of which only a part was reached. */
  readonly partlyReached: readonly number[];
}

interface LineState {
  isReached: boolean;
  isPartly: boolean;
  /** The offset of the line's first code in the built file. */
  readonly offset: number;
}

const ROOT = new URL("../", LIBRARY);
const WORD = /[\w$#"'`]+/g;
/**
 * Matches lines of a built file that are only declarations, such as imports and class fields, and so do not count as
 * executable.
 */
const STRUCTURE = /^\s*(?:import\b|export \{|var [\w$]+ = class\b|(?:static )?#?[\w$]+;$)/;
/** A source line that is only an exhaustiveness check for the compiler. */
const NEVER = /\bsatisfies never;$/;

/** Merges the coverage of several processes. */
export class LineCoverage {
  readonly #scripts = new Map<string, CoveredScript>();

  constructor() {
    // Register every built file up front, so that a file that no process loads counts as unreached.
    for (const [file, map] of Object.entries(readMaps())) {
      const url = new URL(file, LIBRARY).href;
      this.#scripts.set(url, new CoveredScript(url, map));
    }
  }

  /** Adds the coverage of one process. */
  add(scripts: readonly ScriptCoverage[]): void {
    for (const script of scripts) this.#scripts.get(script.url)?.add(script);
  }

  /** The coverage by file name, without files that hold only types. */
  files(): FileCoverage[] {
    return [...this.#scripts.values()]
      .flatMap((script) => script.coverage())
      .filter(({ lines }) => lines > 0)
      .sort((a, b) => (a.file < b.file ? -1 : 1));
  }
}

/** One built file. */
class CoveredScript {
  readonly #url: string;
  readonly #map: SourceMapPayload;
  readonly #built: string;
  /** For each character of the built file, whether any process executed it. */
  readonly #reached: Uint8Array;
  /** The named functions, keyed by their range. */
  readonly #functions = new Map<string, { name: string; start: number; end: number }>();

  constructor(url: string, map: SourceMapPayload) {
    this.#map = map;
    this.#url = url;
    this.#built = readFileSync(fileURLToPath(url), "utf8");
    this.#reached = new Uint8Array(this.#built.length);
  }

  add({ functions }: ScriptCoverage): void {
    const here = new Uint8Array(this.#reached.length);
    // V8 lists a nested range after the range that contains it, so the inner range's count overwrites the outer range's
    // count.
    for (const { functionName: name, ranges } of functions) {
      for (const { startOffset, endOffset, count } of ranges) {
        // Test for a count of zero instead of a positive count, because V8's count overflows to a negative number after
        // 2^31 executions.
        here.fill(count === 0 ? 0 : 1, startOffset, endOffset);
      }
      const [range] = ranges;
      // Skip anonymous functions and V8's synthetic functions. A synthetic function, such as a field initializer, spans
      // its whole class.
      if (name === "" || name.startsWith("<") || range === undefined) continue;
      const { startOffset: start, endOffset: end } = range;
      this.#functions.set(`${start} ${end}`, { name, start, end });
    }
    for (const [index, isReached] of here.entries()) if (isReached) this.#reached[index] = 1;
  }

  /** Returns the coverage of each source file of this script whose text is included in the source map. */
  coverage(): FileCoverage[] {
    const map = this.#map;
    return [...this.#lineStates(new SourceMap(map))].flatMap(([source, states]) => {
      const file = new URL(source, this.#url).href.slice(ROOT.href.length);
      const text = map.sourcesContent[map.sources.indexOf(source)];
      return text ? this.#fileCoverage(file, text, states) : [];
    });
  }

  #fileCoverage(file: string, source: string, states: Map<number, LineState>): FileCoverage {
    const texts = source.split("\n").map((line) => line.trim());
    const lines = [...states]
      .sort(([a], [b]) => a - b)
      .map(([line, state]) => ({ line, text: texts[line - 1] ?? "", ...state }))
      .filter(({ line, text }) => isCode(text, texts[line]));
    const unreached = lines
      .filter(({ isReached }) => !isReached)
      .map(({ line, text, offset }) => ({ line, text, functionName: this.#functionAt(offset) }));
    const partlyReached = lines
      .filter(({ isReached, isPartly }) => isReached && isPartly)
      .map(({ line }) => line);
    const unreachedRanges = rangesOf(lines);
    return { file, lines: lines.length, unreached, unreachedRanges, partlyReached };
  }

  /** Returns whether each source line was executed, keyed by source file and then by line number. */
  #lineStates(map: SourceMap): Map<string, Map<number, LineState>> {
    const sources = new Map<string, Map<number, LineState>>();
    let lineStart = 0;
    for (const [index, built] of this.#built.split("\n").entries()) {
      for (const { index: column } of STRUCTURE.test(built) ? [] : built.matchAll(WORD)) {
        const origin = originOf(map, index, column);
        if (origin === undefined) continue;
        const states = sources.get(origin.originalSource) ?? new Map();
        sources.set(origin.originalSource, states);
        this.#note(states, origin.originalLine + 1, lineStart + column);
      }
      lineStart += built.length + 1;
    }
    return sources;
  }

  #note(states: Map<number, LineState>, line: number, offset: number): void {
    const isReached = this.#reached[offset] === 1;
    const held = states.get(line);
    if (held === undefined) {
      states.set(line, { isReached, isPartly: !isReached, offset });
      return;
    }
    held.isReached ||= isReached;
    held.isPartly ||= !isReached;
  }

  #functionAt(offset: number): string {
    let [innermost, length] = ["", Number.POSITIVE_INFINITY];
    for (const { name, start, end } of this.#functions.values()) {
      if (start > offset || offset >= end || end - start >= length) continue;
      [innermost, length] = [name, end - start];
    }
    return innermost;
  }
}

function rangesOf(lines: readonly { readonly line: number; readonly isReached: boolean }[]) {
  const ranges: [first: number, last: number][] = [];
  let current: [first: number, last: number] | undefined;
  for (const { line, isReached } of lines) {
    if (isReached) current = undefined;
    else if (current !== undefined) current[1] = line;
    else {
      current = [line, line];
      ranges.push(current);
    }
  }
  return ranges;
}

/**
 * Returns the source position that maps to exactly this line and column of the built file, or undefined if there is
 * none.
 */
function originOf(map: SourceMap, builtLine: number, column: number): SourceMapping | undefined {
  const entry = map.findEntry(builtLine, column);
  if (!("originalLine" in entry)) return undefined;
  const isExact = entry.generatedLine === builtLine && entry.generatedColumn === column;
  return isExact ? entry : undefined;
}

/** Whether a source line counts as executable. Exhaustiveness checks and their `default:` labels do not. */
function isCode(text: string, next: string | undefined): boolean {
  if (NEVER.test(text)) return false;
  return text !== "default:" || next === undefined || !NEVER.test(next);
}

/** The source maps by built file, as scripts/build/code.ts packs them. */
function readMaps(): Record<string, SourceMapPayload> {
  const packed = readFileSync(new URL("coverage.br", LIBRARY));
  return JSON.parse(brotliDecompressSync(packed).toString());
}
