// The Redis keys as a store of JSON values, in the form of `json-form.ts`.

import { randomUUID } from "node:crypto";
import { GossipError } from "../../base/core/errors.js";
import type { WaitOptions } from "../../base/time/waits.js";
import type { Peer } from "../../peer/peer.js";
import { AtomicStore } from "../../store/atomic-store.js";
import type { StoreEntry } from "../../store/store-types.js";
import { type KeyspaceFigures, REDIS_STORE, UNIT } from "../core/batch-format.js";
import type { Type } from "../core/data/stored-format.js";
import { pack, unpack } from "../core/packing.js";
import type { FOR_UPGRADE, WholeKeyOperation } from "../core/primary/key-operations.js";
import { PrimaryLink } from "../services/primary-link.js";
import { RedisHost } from "../services/redis-host.js";
import { decodedText } from "../services/text-bytes.js";
import {
  type Content,
  contentOfJson,
  expiryOf,
  type Place,
  placeOf,
  shownKey,
  storeEntryOf,
} from "./json-form.js";
import { SeenKeys } from "./seen-keys.js";

/** A key is written in pieces of about this size, so that no step blocks the primary for long. */
const PIECE = { bytes: 1_048_576, items: 4_000 };
const READ_ATTEMPTS = 3;
/** A primary of release 0.12.0 lacks these. */
const NEW_OPERATIONS: readonly WholeKeyOperation[] = ["view", "beginExport"];
const WRITES: readonly WholeKeyOperation[] = ["add", "put", "import", "delete", "markUpgraded"];

interface PutOptions {
  readonly expiresAt: number | undefined;
  readonly ifVersion: number | typeof FOR_UPGRADE | undefined;
}

export class RedisKeys {
  readonly name = REDIS_STORE;
  readonly #link: PrimaryLink;

  constructor(link: PrimaryLink) {
    this.#link = link;
  }

  /** Whether `name` names the Redis keys, and a member holds them. */
  static areNamed(peer: Peer, name: string): boolean {
    return name === REDIS_STORE && AtomicStore.isHeld(new RedisHost(peer).stores, name);
  }

  /** Returns undefined unless `name` names the Redis keys, and a member holds them. This member's role does not change. */
  static visit(peer: Peer, name: string): RedisKeys | undefined {
    if (name !== REDIS_STORE) return undefined;
    const store = AtomicStore.visit(new RedisHost(peer).stores, REDIS_STORE);
    return store && new RedisKeys(new PrimaryLink(store, peer.environment));
  }

  /** Resolves with the number of keys in each database. */
  async counts(): Promise<number[]> {
    const { databases } = await this.#figures();
    return databases.map(({ keys }) => keys);
  }

  /** Yields the shown keys that begin with the prefix. */
  async *keys({ prefix = "" }: { readonly prefix?: string }): AsyncGenerator<string> {
    for (const [database, count] of (await this.counts()).entries()) {
      const seen = new SeenKeys(count);
      for (let cursor = count > 0 ? "" : "0"; cursor !== "0";) {
        const [next = "0", ...keys] = await this.call("list", [cursor], database);
        yield* keys
          .filter((key) => seen.add(key))
          .map((key) => shownKey({ database, key }))
          .filter((key) => key.startsWith(prefix));
        cursor = next;
      }
    }
  }

  async entry(shown: string): Promise<StoreEntry<unknown> | undefined> {
    const place = placeOf(shown);
    for (let attempt = 0; attempt < READ_ATTEMPTS; attempt += 1) {
      const entry = await this.#read(place);
      if (entry !== "changed") return entry;
    }
    const message = "a key of over 32 MiB kept changing while it was read: stop its writers";
    throw new GossipError("REQUEST_FAILED", message);
  }

  sizeOf(shown: string): Promise<number | undefined> {
    return this.sizeAt(placeOf(shown));
  }

  /** Resolves with what MEMORY USAGE says. The value stays at the primary. */
  async sizeAt({ database, key }: Place): Promise<number | undefined> {
    const [bytes] = await this.call("size", [key], database);
    return bytes === undefined ? undefined : Number(bytes);
  }

  /** Writes a key whole, and resolves with whether it has. The version of an absent key is 0. */
  async put(shown: string, value: unknown, { expiresAt, ifVersion }: PutOptions): Promise<boolean> {
    const condition = String(ifVersion ?? "");
    const content = contentOfJson(value);
    const { database, key } = placeOf(shown);
    const draft = `draft ${randomUUID()}`;
    const start = [draft, content.type, condition];
    const pieces = piecesOf(content);
    const last = pieces.pop() ?? [];
    for (const items of pieces) await this.call("add", start.concat(items));
    const expiry = expiryOf(content, expiresAt);
    const placing = pack([draft, content.key ?? key, condition, expiry, content.state]);
    return (await this.call("put", [placing].concat(start, last), database)).length > 0;
  }

  async delete(shown: string): Promise<boolean> {
    const { database, key } = placeOf(shown);
    return (await this.call("delete", [key], database)).length > 0;
  }

  acceptOldCopies(options: WaitOptions): Promise<number> {
    return this.#link.store.acceptOldCopies(options);
  }

  async call(
    operation: WholeKeyOperation,
    words: readonly string[],
    database = 0,
  ): Promise<string[]> {
    if (NEW_OPERATIONS.includes(operation)) await this.checkRelease();
    const all = [operation as string].concat(words);
    return unpack(
      await this.#link
        .askOrFail(UNIT.wholeKey, all, WRITES.includes(operation), database)
        .catch(rethrow),
    );
  }

  /** Rejects if the primary lacks the operations of this release. */
  async checkRelease(): Promise<void> {
    if ((await this.#figures()).trashCount !== undefined) return;
    const message =
      "the primary runs release 0.12.0: finish the upgrade, or ask an agent of that release";
    throw new GossipError("REQUEST_FAILED", message);
  }

  async #figures(): Promise<KeyspaceFigures> {
    return JSON.parse(await this.#link.askOrFail(UNIT.figures, [], false, 0).catch(rethrow));
  }

  async #read({ database, key }: Place): Promise<StoreEntry<unknown> | "changed" | undefined> {
    const first = await this.call("read", [key, "0"], database);
    const [type, version, expiry, state = ""] = first;
    if (type === undefined) return undefined;
    let items = first.slice(5);
    for (let next = first[4] ?? "0"; next !== "0";) {
      const piece = await this.call("read", [key, next], database);
      if (piece[1] !== version) return "changed";
      items = items.concat(piece.slice(5));
      next = piece[4] ?? "0";
    }
    return {
      ...storeEntryOf({ type: type as Type, items, state }, expiry ?? ""),
      version: Number(version),
    };
  }
}

/** Splits the items so that pairs stay together. */
function piecesOf({ items }: Content): string[][] {
  const pieces: string[][] = [];
  let bytes = Infinity;
  for (const [index, item] of items.entries()) {
    const isFull = bytes >= PIECE.bytes || (pieces.at(-1)?.length ?? 0) >= PIECE.items;
    if (isFull && index % 2 === 0) {
      pieces.push([]);
      bytes = 0;
    }
    pieces.at(-1)?.push(item);
    bytes += item.length;
  }
  return pieces;
}

function rethrow(error: Error): never {
  const code = error.message.startsWith("OOM") ? "STORE_FULL" : "REQUEST_FAILED";
  throw new GossipError(code, decodedText(error.message.replace(/^[A-Z]+ /, "")), { cause: error });
}
