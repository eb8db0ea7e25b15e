// Stores metadata with many keys compactly, as encoded bytes that are decoded on each access. As objects, 128 keys of a
// few bytes each would take a hundred times as much memory.

import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import type { KeyAndEntry, MetadataEntry } from "../core/table/member-record.js";
import { readEntry, writeEntry } from "./metadata-entry.js";

/** An arbitrary tag for the packed entries. It is never sent. */
const ENTRY = 0x0a;

const WRITER = new ByteWriter();

/**
 * Decodes into arrays, never into a Map. V8 interns each string that a Map or a Set stores or looks up, and only a full
 * garbage collection frees it. So the keys of a stream of rejected records would take hundreds of megabytes.
 */
export class PackedMetadata implements ReadonlyMap<string, MetadataEntry> {
  readonly size: number;
  readonly #bytes: Uint8Array;

  constructor(entries: readonly KeyAndEntry[]) {
    this.size = entries.length;
    WRITER.reset();
    for (const [key, entry] of entries) writeEntry(WRITER, ENTRY, key, entry);
    this.#bytes = WRITER.kept();
  }

  get(key: string): MetadataEntry | undefined {
    return this.#read().find(([each]) => each === key)?.[1];
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  forEach(
    callback: (entry: MetadataEntry, key: string, map: ReadonlyMap<string, MetadataEntry>) => void,
  ): void {
    for (const [key, entry] of this.#read()) callback(entry, key, this);
  }

  entries(): MapIterator<[string, MetadataEntry]> {
    return this.#read().values();
  }

  keys(): MapIterator<string> {
    return this.entries().map(([key]) => key);
  }

  values(): MapIterator<MetadataEntry> {
    return this.entries().map(([, entry]) => entry);
  }

  [Symbol.iterator](): MapIterator<[string, MetadataEntry]> {
    return this.entries();
  }

  #read(): KeyAndEntry[] {
    const entries: KeyAndEntry[] = [];
    const reader = new ByteReader(this.#bytes);
    while (reader.position < this.#bytes.length) {
      reader.number();
      const size = reader.size();
      const { key, value = "", version } = readEntry(reader, reader.position + size);
      entries.push([key, { value, version }]);
    }
    return entries;
  }
}
