// Forwards calls on the membership engine from the application's thread to the worker thread that runs the engine. The
// code for both threads is driven by the table `OPERATIONS`.

import { type EngineApi, OPERATIONS, type OperationName } from "../engine/engine.js";

type Operations = Pick<EngineApi, OperationName>;

const NAMES = Object.keys(OPERATIONS) as OperationName[];

/** Reads a property, or calls a method. */
export function access<T>(target: T, name: keyof T, argv: readonly unknown[]): unknown {
  const field = target[name];
  return typeof field === "function" ? Reflect.apply(field, target, argv) : field;
}

/**
 * Runs in the worker thread. Collects the result of every read operation of the engine, so that the application's
 * thread can still answer those reads after the worker has exited.
 */
export function finalAnswers(engine: Operations): ReadonlyMap<string, unknown> {
  const answers = new Map<string, unknown>();
  const addresses = engine.details().map(({ address }) => address);
  for (const name of NAMES) {
    const operation = OPERATIONS[name];
    if ("isPerMember" in operation) {
      for (const each of addresses) answers.set(`${name} ${each}`, access(engine, name, [each]));
    } else if (operation.kind !== "write") answers.set(name, access(engine, name, []));
  }
  return answers;
}

interface ProxySource {
  call(name: OperationName, argv: readonly unknown[]): unknown;
  cached(key: string, read: () => unknown): unknown;
  /**
   * Returns the last results of the engine's read operations, as {@link finalAnswers} collected them. Undefined until
   * the engine has stopped.
   */
  final(): ReadonlyMap<string, unknown> | undefined;
}

/** Runs in the application's thread. Builds a proxy with one property or method for each entry of `OPERATIONS`. */
export function engineProxy({ call, cached, final }: ProxySource): Operations {
  const proxy = {};
  for (const name of NAMES) {
    const operation = OPERATIONS[name];
    const fallback = "fallback" in operation ? operation.fallback : undefined;
    const perform = (...argv: unknown[]): unknown => {
      const answers = final();
      if (answers === undefined) return call(name, argv);
      return answers.get("isPerMember" in operation ? `${name} ${argv[0]}` : name) ?? fallback;
    };
    const run = operation.kind === "cached" ? () => cached(name, perform) : perform;
    const field = "isProperty" in operation ? { get: run } : { value: run, writable: true };
    Object.defineProperty(proxy, name, field);
  }
  // The cast is safe: both the type `Operations` and the loop above are derived from `OPERATIONS`, so no operation can
  // be missing.
  return proxy as Operations;
}
