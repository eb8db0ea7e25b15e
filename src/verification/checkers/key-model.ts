// What each operation of a store does to one key, if the calls run one at a time.

/** Each write has a value of its own, so a value also stands for its version. Undefined means absent. */
export type KeyValue = number | undefined;

/** One way in which an operation may end. */
export interface Outcome {
  readonly result: unknown;
  /** The value that it leaves behind. */
  readonly value: KeyValue;
  /** Given if the key gets a new lifetime. */
  readonly ttlMs?: number;
}

/** An operation with its arguments. */
export interface KeyOperation {
  readonly text: string;
  /** It consists of several calls, so later calls of its caller may overtake it. */
  readonly isCompound?: boolean;
  outcomes(value: KeyValue): readonly Outcome[];
  /** The value that it leaves behind, if its result is enough to tell. */
  leaves?(result: unknown): KeyValue;
}

export function read(text: "get" | "entry"): KeyOperation {
  return { text, outcomes: (value) => [{ result: value, value }] };
}

export function set(value: number, ttlMs = Infinity): KeyOperation {
  return {
    text: ttlMs === Infinity ? `set ${value}` : `set ${value} for ${ttlMs} ms`,
    outcomes: () => [{ result: true, value, ttlMs }],
    leaves: () => value,
  };
}

export function increment(by: number): KeyOperation {
  return {
    text: `increment ${by}`,
    outcomes: (value = 0) => [{ result: value + by, value: value + by }],
    leaves: (result) => result as number,
  };
}

export function touch(ttlMs: number): KeyOperation {
  return {
    text: `touch for ${ttlMs} ms`,
    outcomes: (value) => [{ result: value !== undefined, value, ttlMs }],
  };
}

export const remove = removal("delete", (value) => value !== undefined);
export const take = removal("take", (value) => value);
export const clear = removal("clear", () => undefined);

/** The operation with `ifVersion`, which names the version of that value. */
export function onlyIf(expected: KeyValue, { text, outcomes }: KeyOperation): KeyOperation {
  return {
    text: `${text} if ${expected ?? "absent"}`,
    outcomes: (value) => (value === expected ? outcomes(value) : [{ result: false, value }]),
  };
}

/** A load that was overtaken is not stored. Its value, one of `loads`, still goes to the calls that waited for it. */
export function getOrSet(own: number, loads: readonly number[]): KeyOperation {
  return {
    text: `getOrSet ${own}`,
    isCompound: true,
    outcomes: (value) =>
      value === undefined
        ? [{ result: own, value: own }, ...loads.map((result) => ({ result, value }))]
        : [{ result: value, value }],
  };
}

function removal(text: string, resultOf: (value: KeyValue) => unknown): KeyOperation {
  return {
    text,
    outcomes: (value) => [{ result: resultOf(value), value: undefined }],
    leaves: () => undefined,
  };
}
