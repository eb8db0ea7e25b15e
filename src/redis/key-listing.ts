// The commands for all keys of a database. They visit the store's shards in turn, so none of them is atomic.

import type { EncodedStore } from "../store/encoded-store.js";
import { read } from "./core/cell.js";
import { cursorOf, patternTest, scanOptionsOf } from "./core/collections.js";
import { type Part, partOf } from "./core/key-commands.js";
import { typeOf } from "./core/lifetimes.js";
import { ErrorReply, type Reply } from "./core/replies.js";
import {
  databasePrefix,
  decodeContent,
  isCut,
  KEPT_CHARACTERS,
  keyIn,
  OTHER_DATABASES,
} from "./stored-format.js";

const CONCURRENT_SHARDS = 8;
/** Matches a pattern's literal prefix, as far as neither escaping nor truncation can change it in a stored key. */
const PLAIN_START = new RegExp(`^[^*?[\\\\\\x80-\\xff]{0,${KEPT_CHARACTERS - 10}}`);
const TYPE = read(2, typeOf);

export class KeyListing {
  readonly #store: EncodedStore;
  readonly #runParts: (parts: readonly Part[]) => Promise<Reply[]>;

  constructor(store: EncodedStore, runParts: (parts: readonly Part[]) => Promise<Reply[]>) {
    this.#store = store;
    this.#runParts = runParts;
  }

  async keys(database: number, pattern: string): Promise<string[]> {
    const groups: string[][] = [];
    for (const shards of this.#shardGroups())
      groups.push(await this.#matches(shards, database, pattern));
    return groups.flat();
  }

  /** The cursor is the number of the next shard, so it needs no state, and is valid at every agent. */
  async scan(database: number, [cursor = "", ...words]: readonly string[]): Promise<Reply> {
    const { shardCount } = this.#store;
    let next = cursorOf(cursor);
    const { match, count, type } = scanOptionsOf(words, true);
    let keys: string[] = [];
    // Scan one shard first, which suffices in a large database. While too few keys match, scan more shards at once.
    for (let width = 1; next < shardCount && keys.length < count; width *= 4) {
      const shards = rangeOf(next, Math.min(width, CONCURRENT_SHARDS, shardCount - next));
      keys = keys.concat(await this.#matches(shards, database, match));
      next += shards.length;
    }
    if (type !== undefined) {
      const types = await this.#runParts(keys.map((key) => partOf(database, key, TYPE)));
      for (const each of types) if (each instanceof ErrorReply) throw each;
      keys = keys.filter((_, index) => types[index] === type);
    }
    return [String(next < shardCount ? next : 0), keys];
  }

  async size(database: number): Promise<number> {
    let size = 0;
    for (const shards of this.#shardGroups())
      size += (await this.#storedKeys(shards, database)).length;
    return size;
  }

  /** Deletes the keys of one database, or of all. */
  async flush(database: number | undefined): Promise<void> {
    const clear = async (shard: number): Promise<void> => {
      // Database 0 has no prefix of its own, so its keys are cleared by their first characters.
      const prefixes =
        database === 0
          ? new Set((await this.#storedKeys([shard], 0)).map(startOf))
          : [databasePrefix(database ?? 0)];
      await Promise.all(Array.from(prefixes, (prefix) => this.#store.clear(shard, prefix)));
    };
    for (const shards of this.#shardGroups()) await Promise.all(shards.map(clear));
  }

  async #matches(shards: number[], database: number, pattern: string): Promise<string[]> {
    const matches = patternTest(pattern);
    const keys: string[] = [];
    for (const stored of await this.#storedKeys(shards, database, PLAIN_START.exec(pattern)?.[0])) {
      const key = isCut(stored) ? await this.#wholeKey(stored) : keyIn(stored, database);
      if (key !== undefined && matches(key)) keys.push(key);
    }
    return keys;
  }

  #wholeKey(stored: string): Promise<string | undefined> {
    return this.#store.call("get", stored, ({ value }) => value && decodeContent(value).key);
  }

  async #storedKeys(shards: number[], database: number, start = ""): Promise<string[]> {
    const prefix = databasePrefix(database) + start;
    const pages: string[][] = [];
    const list = async (shard: number, after?: string): Promise<void> => {
      const { keys, hasMore } = await this.#store.page(shard, prefix, after);
      pages.push(keys);
      if (hasMore) await list(shard, keys.at(-1));
    };
    await Promise.all(shards.map((shard) => list(shard)));
    return pages.flat().filter((key) => database !== 0 || !key.startsWith(OTHER_DATABASES));
  }

  *#shardGroups(): Generator<number[]> {
    const shards = rangeOf(0, this.#store.shardCount);
    while (shards.length > 0) yield shards.splice(0, CONCURRENT_SHARDS);
  }
}

function rangeOf(first: number, length: number): number[] {
  return Array.from({ length }, (_, index) => first + index);
}

/** Returns the shortest prefix of a stored key of database 0 that matches no key of another database. */
function startOf(stored: string): string {
  const [first = "", second = ""] = stored;
  return OTHER_DATABASES.startsWith(first) ? first + second : first;
}
