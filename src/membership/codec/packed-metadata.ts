// Stores metadata with many keys compactly, as encoded bytes that are decoded on each access. As objects, 128 keys of a
// few bytes each would take a hundred times as much memory.

import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { MANY_KEYS, type MetadataEntry } from "../core/table/member-record.js";
import { readEntry, writeEntry } from "./metadata-entry.js";

/** An arbitrary tag for the packed entries. It is never sent. */
const ENTRY = 0x0a;

const WRITER = new ByteWriter();

/**
 * Returns a read-only Map that stores metadata with many keys as encoded bytes. A small Map is returned as is, because
 * it is already compact and is faster to read.
 */
export function packed(
  entries: ReadonlyMap<string, MetadataEntry>,
): ReadonlyMap<string, MetadataEntry> {
  return entries.size < MANY_KEYS ? entries : new PackedMetadata(entries);
}

class PackedMetadata implements ReadonlyMap<string, MetadataEntry> {
  readonly size: number;
  readonly #bytes: Uint8Array;

  constructor(entries: ReadonlyMap<string, MetadataEntry>) {
    this.size = entries.size;
    WRITER.reset();
    for (const [key, entry] of entries) writeEntry(WRITER, ENTRY, key, entry);
    this.#bytes = WRITER.kept();
  }

  get(key: string): MetadataEntry | undefined {
    return this.#read().get(key);
  }

  has(key: string): boolean {
    return this.#read().has(key);
  }

  forEach(
    callback: (entry: MetadataEntry, key: string, map: ReadonlyMap<string, MetadataEntry>) => void,
  ): void {
    for (const [key, entry] of this.#read()) callback(entry, key, this);
  }

  entries(): MapIterator<[string, MetadataEntry]> {
    return this.#read().entries();
  }

  keys(): MapIterator<string> {
    return this.#read().keys();
  }

  values(): MapIterator<MetadataEntry> {
    return this.#read().values();
  }

  [Symbol.iterator](): MapIterator<[string, MetadataEntry]> {
    return this.entries();
  }

  #read(): Map<string, MetadataEntry> {
    const entries = new Map<string, MetadataEntry>();
    const reader = new ByteReader(this.#bytes);
    while (reader.position < this.#bytes.length) {
      reader.number();
      const size = reader.size();
      const { key, value = "", version } = readEntry(reader, reader.position + size);
      entries.set(key, { value, version });
    }
    return entries;
  }
}
