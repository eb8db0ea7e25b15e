// Encodes and decodes the values that the native protocol packs into bytes fields, because separate protobuf fields
// would be larger. They are record hashes, cluster ids, the four 32-bit words (lanes) of a member list's fingerprint,
// and the coded symbols of a sketch. A sketch is a compact encoding from which the difference between two member lists
// is decoded.

import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { MAX_FORMER_IDS } from "../core/discovery/cluster-ids.js";
import type { RecordHash } from "../core/replication/exchange-frames.js";
import type { CodedSymbol } from "../core/table/sketch.js";

/**
 * Writes the coded symbols of a sketch (used to find the difference between two member lists) as one field with the
 * given tag. Writes nothing for an empty list.
 */
export function writeSymbols(
  writer: ByteWriter,
  tag: number,
  symbols: readonly CodedSymbol[],
): void {
  if (symbols.length === 0) return;
  const start = writer.open(tag);
  for (const { high, low, check, count } of symbols) {
    writer.fixed32(high);
    writer.fixed32(low);
    writer.fixed32(check);
    writer.zigzag(count);
  }
  writer.close(start);
}

/**
 * Reads the coded symbols of a sketch (used to find the difference between two member lists), up to the offset `end`.
 */
export function readSymbols(reader: ByteReader, end: number): CodedSymbol[] {
  const symbols: CodedSymbol[] = [];
  while (reader.position < end) {
    const high = reader.fixed32();
    const low = reader.fixed32();
    const check = reader.fixed32();
    symbols.push({ high, low, check, count: reader.zigzag() });
  }
  reader.expectEnd(end);
  return symbols;
}

/** Writes record hashes as one field with the given tag. Writes nothing for an empty list. */
export function writeHashes(writer: ByteWriter, tag: number, hashes: readonly RecordHash[]): void {
  if (hashes.length === 0) return;
  const start = writer.open(tag);
  for (const { high, low } of hashes) {
    writer.fixed32(high);
    writer.fixed32(low);
  }
  writer.close(start);
}

/**
 * Reads 64-bit hashes of member records up to the offset `end`. Each hash is returned as two signed 32-bit halves, the
 * form that list reconciliation uses.
 */
export function readHashes(reader: ByteReader, end: number): RecordHash[] {
  const hashes: RecordHash[] = [];
  while (reader.position < end) {
    const high = reader.fixed32();
    hashes.push({ high, low: reader.fixed32() });
  }
  reader.expectEnd(end);
  return hashes;
}

/**
 * Writes the 128-bit hash of a member list's fingerprint, as four 32-bit words (lanes) in one field with the given tag.
 */
export function writeLanes(writer: ByteWriter, tag: number, lanes: Fingerprint["lanes"]): void {
  const start = writer.open(tag);
  for (const lane of lanes) writer.fixed32(lane);
  writer.close(start);
}

/**
 * Reads the 128-bit hash of a member list's fingerprint, as four 32-bit words (lanes). Throws unless they end at the
 * offset `end`.
 */
export function readLanes(reader: ByteReader, end: number): Fingerprint["lanes"] {
  const lane = (): number => reader.fixed32() >>> 0;
  const lanes: Fingerprint["lanes"] = [lane(), lane(), lane(), lane()];
  reader.expectEnd(end);
  return lanes;
}

/** Writes cluster ids as one packed field with the given tag. Writes nothing for an empty list. */
export function writeIds(writer: ByteWriter, tag: number, ids: readonly number[]): void {
  if (ids.length === 0) return;
  const start = writer.open(tag);
  for (const id of ids) writer.varint(id);
  writer.close(start);
}

/**
 * Reads the cluster ids of a hello up to the offset `end`, which is undefined if the field is absent. Invalid ids are
 * skipped. Reading stops after `MAX_FORMER_IDS` + 1 ids, which is as many as a peer remembers.
 */
export function readIds(reader: ByteReader, end: number | undefined): number[] {
  const ids: number[] = [];
  if (end === undefined) return ids;
  while (reader.position < end && ids.length <= MAX_FORMER_IDS) {
    const id = reader.number();
    if (Number.isSafeInteger(id) && id > 0) ids.push(id);
  }
  return ids;
}
