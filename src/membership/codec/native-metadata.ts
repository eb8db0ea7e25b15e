// Collects and validates the metadata entries of an incoming record.

import type { RejectionReason } from "../../base/core/rejection.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import { MAX_OWN_VALUE_BYTES, OWN_KEYS } from "../core/table/availability.js";
import {
  type KeyAndEntry,
  MANY_KEYS,
  type MetadataEntry,
  NO_METADATA,
} from "../core/table/member-record.js";
import { type ReadEntry, readEntry } from "./metadata-entry.js";
import type { NativeLimits } from "./native-limits.js";
import { PackedMetadata } from "./packed-metadata.js";

const NO_KEYS: readonly string[] = [];

let latest = NO_METADATA;

/**
 * Returns the metadata Map of the previously decoded record if it equals `entries`, and otherwise a new Map. Sharing
 * one Map saves memory, because the instances of one service usually have identical metadata, often only their
 * capability flags.
 */
function shared(entries: readonly KeyAndEntry[]): ReadonlyMap<string, MetadataEntry> {
  if (!equalsPreviousMetadata(entries)) latest = new Map(entries);
  return latest;
}

/**
 * Whether the entries equal the most recently decoded metadata, in the same key order. Byte values never compare equal
 * and so are never shared: an application that mutates such a value affects only one record.
 */
function equalsPreviousMetadata(entries: readonly KeyAndEntry[]): boolean {
  const keys = latest.keys();
  for (const [key, { value, version }] of entries) {
    const entry = keys.next().value === key ? latest.get(key) : undefined;
    if (entry?.value !== value || entry.version !== version) return false;
  }
  return entries.length === latest.size;
}

/** Collects the metadata entries of one record, and stops at the first invalid entry. */
export class MetadataReader {
  readonly #limits: NativeLimits;
  readonly #entries: KeyAndEntry[] = [];
  #deletedKeys: string[] | undefined;
  #bytes = 0;
  #ownKeys = 0;
  /** The highest version among the entries read so far. */
  highestVersion = 0;
  /** The reason to reject the record, or undefined if all entries so far are valid. */
  rejection: RejectionReason | undefined;

  constructor(limits: NativeLimits) {
    this.#limits = limits;
  }

  get entries(): ReadonlyMap<string, MetadataEntry> {
    const entries = this.#entries;
    if (entries.length === 0) return NO_METADATA;
    return entries.length < MANY_KEYS ? shared(entries) : new PackedMetadata(entries);
  }

  get deletedKeys(): readonly string[] {
    return this.#deletedKeys ?? NO_KEYS;
  }

  /** Reads and validates one metadata entry of `size` bytes. After an invalid entry, later entries are skipped. */
  read(reader: ByteReader, size: number): void {
    const end = reader.position + size;
    if (this.rejection === undefined) this.rejection = this.#add(readEntry(reader, end));
    else reader.position = end;
  }

  #add(entry: ReadEntry): RejectionReason | undefined {
    const { key, keyBytes, value, version } = entry;
    const isOwn = OWN_KEYS.includes(key);
    if (key === "" || (keyBytes > this.#limits.maxMetadataKeyBytes && !isOwn)) {
      return "key-malformed";
    }
    const isRepeated = this.#entries.some(([each]) => each === key);
    if (isRepeated || this.#deletedKeys?.includes(key)) return "key-malformed";
    if (entry.isDeleted) return this.#addDeleted(key);
    // Skip an entry with an unknown value type, which comes from a later release.
    if (value === undefined) return undefined;
    this.#entries.push([key, { value, version }]);
    if (isOwn) this.#ownKeys += 1;
    // The metadata keys that this library reserves for itself do not count towards `maxMetadataBytes`, as long as their
    // values are small.
    if (!isOwn || entry.valueBytes > MAX_OWN_VALUE_BYTES)
      this.#bytes += keyBytes + entry.valueBytes;
    this.highestVersion = Math.max(this.highestVersion, version);
    if (this.#entries.length - this.#ownKeys > this.#limits.maxMetadataKeys) return "too-many-keys";
    return this.#bytes > this.#limits.maxMetadataBytes ? "metadata-too-large" : undefined;
  }

  #addDeleted(key: string): RejectionReason | undefined {
    this.#deletedKeys ??= [];
    this.#deletedKeys.push(key);
    return this.#deletedKeys.length > this.#limits.maxMetadataKeys ? "too-many-keys" : undefined;
  }
}
