// The calls that the store simulation makes, each paired with a model of its effect on the key.

import type { Store } from "../../../src/store/store.js";
import { KeyHistory } from "../checkers/key-history.js";
import type { KeyOperation, KeyValue } from "../checkers/key-model.js";
import * as model from "../checkers/key-model.js";

/** A TTL that is longer than any simulation, so that a key with this TTL never expires. */
const YEAR_MS = 365 * 86_400_000;
const BRIEF_MS = 300;

/** A store key under test, with the history of its calls and the value and version that were last read from it. */
export class CheckedKey {
  readonly name: string;
  /**
   * If above 0, the test stores each number that it writes to this key as a string padded to this length, to make the
   * value large.
   */
  readonly valueBytes: number;
  readonly history: KeyHistory;
  /** The values that the loaders of `getOrSet` have returned for this key. */
  readonly loads: number[] = [];
  lastRead: { readonly value: KeyValue; readonly version: number } = {
    value: undefined,
    version: 0,
  };

  constructor(name: string, valueBytes: number, now: () => number) {
    this.history = new KeyHistory(now);
    this.name = name;
    this.valueBytes = valueBytes;
  }

  encode(value: number): number | string {
    return this.valueBytes > 0 ? String(value).padEnd(this.valueBytes) : value;
  }
}

/** A store call in flight: the model of its effect on the key, and the promise of its actual result. */
export interface MadeCall extends KeyOperation {
  readonly answer: Promise<unknown>;
}

/**
 * A function that starts one kind of store call on a key. `fresh` is a number that the key has never had as its value,
 * for the call to write.
 */
export type MakeCall = (store: Store, key: CheckedKey, fresh: number) => MadeCall;

export const read: MakeCall = (store, key) => ({
  ...model.read("entry"),
  answer: store.entry(key.name).then((entry) => {
    key.lastRead = { value: decode(entry?.value), version: entry?.version ?? 0 };
    return key.lastRead.value;
  }),
});

/** Reads a key with `store.get`. Unlike `store.entry`, that call may be answered from the near cache. */
export const get: MakeCall = (store, { name }) => ({
  ...model.read("get"),
  answer: store.get(name).then(decode),
});

export const set: MakeCall = (store, key, fresh) => ({
  ...model.set(fresh),
  answer: store.set(key.name, key.encode(fresh)),
});

const setIf: MakeCall = (store, key, fresh) => ({
  ...model.onlyIf(key.lastRead.value, model.set(fresh)),
  answer: store.set(key.name, key.encode(fresh), { ifVersion: key.lastRead.version }),
});

const setBriefly: MakeCall = (store, key, fresh) => ({
  ...model.set(fresh, BRIEF_MS),
  answer: store.set(key.name, key.encode(fresh), { ttlMs: BRIEF_MS }),
});

const getOrSet: MakeCall = (store, key, fresh) => {
  const load = (): number | string => {
    key.loads.push(fresh);
    return key.encode(fresh);
  };
  return {
    ...model.getOrSet(fresh, key.loads),
    answer: store.getOrSet(key.name, load).then(decode),
  };
};

export const increment: MakeCall = (store, { name }, fresh) => ({
  ...model.increment(fresh),
  answer: store.increment(name, fresh).then(({ value }) => value),
});

/**
 * An `update` that adds a number. It must behave exactly like `increment`, including its effect on the key's lifetime.
 */
const update: MakeCall = (store, { name }, fresh) => ({
  ...model.increment(fresh),
  text: `update by ${fresh}`,
  answer: store.update(name, (value = 0) => Number(value) + fresh),
});

/**
 * An `update` whose function changes nothing. It is modelled as a plain read, because such an update sends no
 * conditional write, and so nothing validates the value that its function saw.
 */
export const emptyUpdate: MakeCall = (store, { name }) => ({
  ...model.read("get"),
  text: "update without a change",
  answer: store.update(name, () => undefined).then(decode),
});

const touch: MakeCall = (store, { name }) => ({
  ...model.touch(YEAR_MS),
  answer: store.touch(name, YEAR_MS),
});

const touchIf: MakeCall = (store, { name, lastRead }) => ({
  ...model.onlyIf(lastRead.value, model.touch(YEAR_MS)),
  answer: store.touch(name, YEAR_MS, { ifVersion: lastRead.version }),
});

export const remove: MakeCall = (store, { name }) => ({
  ...model.remove,
  answer: store.delete(name),
});

const removeIf: MakeCall = (store, { name, lastRead }) => ({
  ...model.onlyIf(lastRead.value, model.remove),
  answer: store.deleteIf(name, lastRead.version),
});

const take: MakeCall = (store, { name }) => ({
  ...model.take,
  answer: store.take(name).then(decode),
});

/** Calls that either leave the key's value unchanged, or replace it regardless of what it was. */
const BLIND_CALLS = [read, get, get, set, set, touch, remove];
export const TEXT_CALLS = [...BLIND_CALLS, read, setIf, removeIf, take];
export const NUMBER_CALLS = [...TEXT_CALLS, increment, increment, increment];
const UPDATES = [update, update, emptyUpdate];
export const ALL_CALLS = [...NUMBER_CALLS, ...UPDATES, get, get, touchIf, setBriefly, getOrSet];

function decode(value: unknown): KeyValue {
  return value === undefined ? undefined : Number.parseInt(String(value), 10);
}
