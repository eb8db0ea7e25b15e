// Records the way of a record through the library: stack traces at chosen methods, and V8's call counts.

import { type Profiler, Session } from "node:inspector";
import { onTestFinished } from "vitest";
import { Node } from "../../src/core/node.js";

const SOURCE = /\/src\/(?!.*\/src\/)(?<!node_modules.*)([\w/.-]+\.ts)/;

/** One way. Paths start at the library's `src/`. */
export interface Walk {
  /** The files on the stack traces, callers first, each once. */
  readonly onStacks: readonly string[];
  /** Every file in which a named function ran. */
  readonly executed: readonly string[];
  /** The calls of Node's public methods, in order. */
  readonly entries: readonly string[];
}

/** Records until the test ends. */
export class WalkRecorder {
  readonly #session = new Session();
  readonly #onStacks: string[] = [];
  readonly #entries: string[] = [];

  constructor() {
    this.#session.connect();
    onTestFinished(() => this.#session.disconnect());
    this.#session.post("Profiler.enable");
    this.#session.post("Profiler.startPreciseCoverage", { callCount: true });
    for (const name of Object.getOwnPropertyNames(Node.prototype)) {
      before(Node.prototype, name as keyof Node, () => this.#entries.push(name));
    }
  }

  /** Takes a stack trace at each call of that method, which `file` declares. */
  traceAt<T extends object>(prototype: T, method: keyof T, file: string): void {
    before(prototype, method, () => this.#onStacks.push(...filesOnStack(), file));
  }

  /** Returns what happened since the last call. */
  take(): Walk {
    const called = this.#takeCalled();
    // V8 cannot reset the count of a function that ran before the recording began.
    const stuck = new Set(this.#takeCalled());
    return {
      onStacks: [...new Set(this.#onStacks.splice(0))],
      executed: [...new Set(sourceFiles(called.filter((place) => !stuck.has(place))))],
      entries: this.#entries.splice(0),
    };
  }

  /** The places of the named functions that ran. vitest adds nameless ones for exports. */
  #takeCalled(): string[] {
    let scripts: Profiler.ScriptCoverage[] = [];
    // A session in the same thread answers synchronously.
    this.#session.post("Profiler.takePreciseCoverage", (_, { result }) => {
      scripts = result;
    });
    return scripts.flatMap(({ url, functions }) =>
      functions.flatMap(({ functionName, ranges: [whole] }) => {
        return functionName !== "" && whole?.count ? [`${url}:${whole.startOffset}`] : [];
      }),
    );
  }
}

/** Calls `listener` before each call of that method, until the test ends. */
export function before<T extends object>(
  prototype: T,
  method: keyof T,
  listener: () => void,
): void {
  const original = prototype[method] as (...argv: unknown[]) => unknown;
  Reflect.set(prototype, method, function (this: T, ...argv: unknown[]) {
    listener();
    return original.apply(this, argv);
  });
  onTestFinished(() => void Reflect.set(prototype, method, original));
}

function filesOnStack(): string[] {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = Number.POSITIVE_INFINITY;
  const { stack = "" } = new Error("trace");
  Error.stackTraceLimit = limit;
  return sourceFiles(stack.split("\n").reverse());
}

function sourceFiles(lines: readonly string[]): string[] {
  return lines.flatMap((line) => SOURCE.exec(line)?.[1] ?? []);
}
