// The value and the lifetime of one key while commands run on it, and the type of those commands.

import type { Random } from "../../base/core/random.js";
import { ErrorReply, type Reply } from "./replies.js";
import { SortedSet } from "./sorted-set.js";

export interface Collections {
  hash: Map<string, string>;
  set: Set<string>;
  list: string[];
  zset: SortedSet;
}

type Kind = keyof Collections;
export type Value = string | { [Type in Kind]: { type: Type; items: Collections[Type] } }[Kind];

export interface Expiry {
  /** In milliseconds since 1970. */
  readonly atMs: bigint;
  /** Whether the command gave an absolute time, as EXPIREAT does, rather than a duration. */
  readonly isAbsolute: boolean;
}

const COPIES: { [Type in Kind]: (items?: Collections[Type]) => Collections[Type] } = {
  hash: (items) => new Map(items),
  set: (items) => new Set(items),
  list: (items = []) => items.slice(),
  zset: (items) => items?.copy() ?? new SortedSet(),
};

export class Cell {
  /** The time of day. It stands still while a command, a transaction or a script runs. */
  readonly nowMs: bigint;
  readonly random: Random;
  /** Counts the changes, so that a caller can tell whether a command has made one. */
  changes = 0;
  #value: Value | undefined;
  #expiry: Expiry | undefined;
  /** Whether a checkpoint also has the collection, which must then be copied before it is changed. */
  #isShared = false;

  constructor(value: Value | undefined, expiry: Expiry | undefined, nowMs: number, random: Random) {
    this.#value = value;
    this.#expiry = expiry;
    this.nowMs = BigInt(nowMs);
    this.random = random;
  }

  get value(): Value | undefined {
    return this.#value;
  }

  get exists(): boolean {
    return this.#value !== undefined;
  }

  get expiry(): Expiry | undefined {
    return this.#expiry;
  }

  get text(): string | undefined {
    return typeof this.#value === "object" ? failType() : this.#value;
  }

  /** Sets a string, and keeps the lifetime. */
  setText(text: string): void {
    this.#value = text;
    this.changes += 1;
  }

  /** Sets or removes the lifetime. A time in the past deletes the key. */
  setExpiry(expiry: Expiry | undefined): void {
    if (expiry !== undefined && expiry.atMs <= this.nowMs) return this.delete();
    this.#expiry = expiry;
    this.changes += 1;
  }

  delete(): void {
    if (this.exists) this.changes += 1;
    this.#value = undefined;
    this.#expiry = undefined;
  }

  /** Returns the collection, which must not be changed. An absent key gives an empty one. */
  read<Type extends Kind>(type: Type): Collections[Type] {
    const value = this.#value;
    if (value === undefined) return COPIES[type]();
    if (typeof value === "string" || value.type !== type) failType();
    return value.items as Collections[Type];
  }

  /** Changes the collection. As in Redis, the key exists only while the collection has items. */
  edit<Type extends Kind, Result>(
    type: Type,
    change: (items: Collections[Type]) => Result,
  ): Result {
    const items = this.#isShared ? COPIES[type](this.read(type)) : this.read(type);
    const result = change(items);
    this.#value = { type, items } as Value;
    this.#isShared = false;
    this.changes += 1;
    if ((Array.isArray(items) ? items.length : items.size) === 0) this.delete();
    return result;
  }

  /** Returns a function that undoes all later changes. */
  checkpoint(): () => void {
    const [value, expiry, changes] = [this.#value, this.#expiry, this.changes];
    this.#isShared = true;
    return () => {
      [this.#value, this.#expiry, this.changes] = [value, expiry, changes];
      this.#isShared = true;
    };
  }
}

function failType(): never {
  throw new ErrorReply("WRONGTYPE Operation against a key holding the wrong kind of value");
}

/** The arguments after the key. The first three are typed as present, so use only as many as the arity requires. */
export type Args = readonly [string, string, string, ...string[]];
export type Run = (cell: Cell, args: Args) => Reply;

/** A command for one key: a pure function of the key's cell. If it throws, it has changed nothing. */
export interface KeyCommand {
  /** The number of words, including the command's name and the key. As in Redis, -n means at least n. */
  readonly arity: number;
  readonly isRead: boolean;
  /** Whether the command is a script that the server may well refuse while it runs. */
  readonly isDoubtful?: boolean;
  readonly run: Run;
  /** Whether the command, with these arguments, replaces the key's value and lifetime regardless of the old ones. */
  readonly overwrites?: (args: Args) => boolean;
  /** The amount that these arguments add to a counter. */
  readonly adds?: (args: Args) => bigint;
}

export type KeyCommands = Readonly<Record<string, KeyCommand>>;

export function read(arity: number, run: Run): KeyCommand {
  return { arity, isRead: true, run };
}

export function write(arity: number, run: Run): KeyCommand {
  return { arity, isRead: false, run };
}
