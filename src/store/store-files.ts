// Saves a member's copies at a stop, and loads them when the store is opened again. Every later release must open
// such a file: see test/released/store-1.bin.
//
// It is a sealed file whose content is the pages of the copies, each as `Message.store`. Their expiries are times of
// day, in milliseconds since 1970. The terms stand in fields that release 0.3.0 skips, so it opens the file too.

import { createHash } from "node:crypto";
import { rename, unlink } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "../base/clock.js";
import type { GossipErrorCode } from "../base/core/errors.js";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import { readRegularFile, replaceRegularFile } from "../base/regular-file.js";
import type { FileFormat } from "../base/sealed-file.js";
import { sealed, unsealed } from "../base/sealed-file.js";
import { withTimeout } from "../base/timeouts.js";
import { Merge } from "./core/merge.js";
import { forOlderRelease } from "./core/older-release.js";
import type { StoreCore } from "./core/store-core.js";
import type { Page } from "./core/store-frames.js";
import { clockAt, FRAME_BYTES, shiftedFrame } from "./core/store-frames.js";
import { pagesOf } from "./core/transfer.js";
import { readStoreFrame, STORE_TAG, writeStoreFrame } from "./store-codec.js";

const FORMAT: FileFormat = { magic: "GOSSIPSTORE", version: 1, noun: "a store file" };
const FILE_MODE = 0o600;
const READ_RULE = { maxBytes: 2 ** 31 - 1, followsLinks: false };
/** A save may take this long, and as long as a slow disk needs for its bytes. */
const LEAST_SAVE_MS = 2_000;
const SAVED_BYTES_PER_MS = 2_000;

/** A store, as its file sees it. */
export interface SavedStore {
  readonly name: string;
  readonly core: StoreCore;
  readonly shardCount: number;
  report(code: GossipErrorCode, message: string): void;
}

/** The store files in one data directory. No method rejects. */
export class StoreFiles {
  readonly #dataDir: string;
  readonly #cluster: string;
  readonly #clock: Clock;
  /** The removals and saves, in their order. */
  #work: Promise<unknown> = Promise.resolve();

  constructor(dataDir: string, cluster: string, clock: Clock) {
    this.#dataDir = dataDir;
    this.#cluster = cluster;
    this.#clock = clock;
  }

  /** Resolves with true if there was a file to load. One that cannot be loaded whole is set aside. */
  async load(store: SavedStore): Promise<boolean> {
    const path = this.#pathOf(store.name);
    try {
      const found = await readRegularFile(path, READ_RULE);
      const content = found.type === "read" ? unsealed(FORMAT, found.bytes) : found.fault;
      if (typeof content === "string") throw new Error(content);
      // Every page is checked before any is merged.
      for (const _ of pagesIn(content, store.shardCount)) await this.#clock.nextTurn?.();
      await this.#merge(store, pagesIn(content, store.shardCount));
      if (store.core.usage.isOverflowing) throw new Error("holds more than twice maxBytes");
      return true;
    } catch (error) {
      if (["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "")) return false;
      const aside = `${path}.aside-${Date.now()}`;
      const place = await rename(path, aside).then(
        () => aside,
        () => path,
      );
      store.report(
        "STATE_LOST",
        `its file is not loaded whole (${path} ${thrownText(error)}), and is kept as ${place}. Other members may have its keys`,
      );
      return false;
    }
  }

  remove(name: string): void {
    this.#work = this.#work.then(() => unlink(this.#pathOf(name))).catch(() => {});
  }

  /** The store must have stopped. */
  save(store: SavedStore): void {
    const { name, core } = store;
    if (core.copies.all.size === 0) return this.remove(name);
    const path = this.#pathOf(name);
    const timeoutMs = Math.ceil(LEAST_SAVE_MS + core.usage.recordBytes / SAVED_BYTES_PER_MS);
    const write = (signal: AbortSignal): Promise<boolean> =>
      replaceRegularFile(path, sealed(FORMAT, this.#chunksOf(store)), FILE_MODE, () =>
        signal.throwIfAborted(),
      );
    this.#work = this.#work
      .then(() => withTimeout(this.#clock, timeoutMs, undefined, write))
      .catch((error) =>
        store.report(
          "STATE_LOST",
          `${path} cannot be written (${thrownText(error)}), so a stop of all members loses keys`,
        ),
      );
  }

  /** Resolves once the saves have ended. */
  settled(): Promise<unknown> {
    return this.#work;
  }

  async #merge({ core }: SavedStore, pages: Iterable<Page>): Promise<void> {
    let merge: Merge | undefined;
    for (const page of pages) {
      const now = this.#clock.now();
      if (page.isFirst) merge = new Merge(core.copies.of(page.shard).copy, page.summary);
      merge?.add(shiftedFrame(page, clockAt(now) - Math.floor(this.#clock.wallClockMs())), now);
      await this.#clock.nextTurn?.();
    }
  }

  *#chunksOf({ name, core }: SavedStore): Generator<Uint8Array> {
    const writer = new ByteWriter();
    const clock = { ms: clockAt(this.#clock.now()) };
    const clockMs = Math.floor(this.#clock.wallClockMs());
    for (const { copy } of core.copies.all.values()) {
      for (const page of pagesOf({ kind: "page", copy, summary: () => copy.summary }, clock)) {
        const body = forOlderRelease({ ...page, kind: "page", round: 0, receipts: [] }, clock.ms);
        const start = writer.open(STORE_TAG);
        writeStoreFrame(writer, {
          ...shiftedFrame(body, clockMs - clock.ms),
          type: "store",
          name,
          clockMs,
        });
        writer.close(start);
        if (writer.length < FRAME_BYTES) continue;
        yield writer.kept();
        writer.rewind(0);
      }
    }
    yield writer.kept();
  }

  /** A hash, because a name may hold any text. A start under another cluster name leaves the file alone. */
  #pathOf(name: string): string {
    const hash = createHash("sha256")
      .update(JSON.stringify([this.#cluster, name]))
      .digest("hex");
    return join(this.#dataDir, `store-${hash.slice(0, 16)}.bin`);
  }
}

/** Throws if the content is malformed. */
export function* pagesIn(content: Uint8Array, shardCount: number): Generator<Page> {
  const reader = new ByteReader(content);
  while (reader.position < content.length) {
    if (reader.number() !== STORE_TAG) throw new Error("has an unknown field");
    const end = reader.size() + reader.position;
    const page = readStoreFrame(reader, end);
    if (page.kind !== "page" || page.shard >= shardCount) throw new Error("has an unknown page");
    reader.position = end;
    yield page;
  }
}
