// The sequential model of one store key: what each operation returns and does if calls run one at a time.

/**
 * The value of a key, or undefined if it is absent. Each write uses a unique value, so a value also identifies its
 * version.
 */
export type KeyValue = number | undefined;

/** One possible outcome of an operation. */
export interface Outcome {
  readonly result: unknown;
  /** The key's value after the operation. */
  readonly value: KeyValue;
  /** Set if the operation gives the key a new lifetime. */
  readonly ttlMs?: number;
}

/**
 * The model of one store operation with its arguments. Given the key's current value, it lists the operation's possible
 * outcomes.
 */
export interface KeyOperation {
  readonly text: string;
  /**
   * True if the operation consists of several store calls. Operations that the same caller starts later may then take
   * effect before this one.
   */
  readonly isCompound?: boolean;
  outcomes(value: KeyValue): readonly Outcome[];
  /**
   * Returns the key's value after the operation. Defined only if the operation's result alone determines that value.
   */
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

/** Makes an operation conditional, as `ifVersion` does: it applies only if the key has the value `expected`. */
export function onlyIf(expected: KeyValue, { text, outcomes }: KeyOperation): KeyOperation {
  return {
    text: `${text} if ${expected ?? "absent"}`,
    outcomes: (value) => (value === expected ? outcomes(value) : [{ result: false, value }]),
  };
}

/**
 * Models a `getOrSet` call whose loader returns `own`. If the key is absent, the call may store and return `own`.
 * Alternatively it may store nothing, and return one of the values in `loads`. That happens when a write supersedes a
 * load: the loaded value is not stored, but is still returned to the calls that waited for it.
 */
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
