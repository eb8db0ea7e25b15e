// The calls of a store run, each with what it must do to its key.

import type { Store } from "../../store/store.js";
import { type KeyCall, KeyModel, type KeyValue } from "../checkers/key-model.js";

/** Longer than any run. */
const YEAR_MS = 365 * 86_400_000;

/** A key, with what its callers know about it. */
export class CheckedKey {
  readonly name: string;
  /** If above 0, its numbers are stored as texts of this length. */
  readonly valueBytes: number;
  readonly model = new KeyModel();
  lastRead: { readonly value: KeyValue; readonly version: number } = {
    value: undefined,
    version: 0,
  };

  constructor(name: string, valueBytes: number) {
    this.name = name;
    this.valueBytes = valueBytes;
  }

  encode(value: number): number | string {
    return this.valueBytes > 0 ? String(value).padEnd(this.valueBytes) : value;
  }
}

/** A call that is under way. */
export interface MadeCall extends KeyCall {
  readonly answer: Promise<unknown>;
}

/** Makes a call. `fresh` is a number that the key has not had. */
export type MakeCall = (store: Store, key: CheckedKey, fresh: number) => MadeCall;

export const read: MakeCall = (store, key) => ({
  text: "entry",
  answer: store.entry(key.name).then((entry) => {
    key.lastRead = { value: decode(entry?.value), version: entry?.version ?? 0 };
    return key.lastRead.value;
  }),
  result: (value) => value,
});

/** Unlike `entry`, it may be answered from the near cache. */
export const get: MakeCall = (store, { name }) => ({
  text: "get",
  answer: store.get(name).then(decode),
  result: (value) => value,
});

export const set: MakeCall = (store, key, fresh) => ({
  text: `set ${fresh}`,
  answer: store.set(key.name, key.encode(fresh)),
  next: () => fresh,
  result: () => true,
});

const setIf: MakeCall = (store, key, fresh) => {
  const { lastRead } = key;
  return {
    text: `set ${fresh} if ${lastRead.value}`,
    answer: store.set(key.name, key.encode(fresh), { ifVersion: lastRead.version }),
    next: (value) => (value === lastRead.value ? fresh : value),
    result: (value) => value === lastRead.value,
  };
};

const increment: MakeCall = (store, { name }, fresh) => ({
  text: `increment ${fresh}`,
  answer: store.increment(name, fresh).then(({ value }) => value),
  next: (value = 0) => value + fresh,
  result: (value = 0) => value + fresh,
});

const touch: MakeCall = (store, { name }) => ({
  text: "touch",
  answer: store.touch(name, YEAR_MS),
  result: (value) => value !== undefined,
});

const remove: MakeCall = (store, { name }) => ({
  text: "delete",
  answer: store.delete(name),
  next: () => undefined,
  result: (value) => value !== undefined,
});

const removeIf: MakeCall = (store, { name, lastRead }) => ({
  text: `delete if ${lastRead.value}`,
  answer: store.deleteIf(name, lastRead.version),
  next: (value) => (value === lastRead.value ? undefined : value),
  result: (value) => value !== undefined && value === lastRead.value,
});

const take: MakeCall = (store, { name }) => ({
  text: "take",
  answer: store.take(name).then(decode),
  next: () => undefined,
  result: (value) => value,
});

/** What these leave behind does not depend on the value that they find. */
export const BLIND_CALLS = [read, get, get, set, set, touch, remove];
export const TEXT_CALLS = [...BLIND_CALLS, read, setIf, removeIf, take];
export const NUMBER_CALLS = [...TEXT_CALLS, increment, increment, increment];

function decode(value: unknown): KeyValue {
  return value === undefined ? undefined : Number.parseInt(String(value), 10);
}
