// Finds where Redis would begin a new node of a stream, because `~` trims only whole nodes. A node is a listpack, so
// this counts the bytes that each entry would take in one.
//
// A node's summary is its first id, and three numbers of four bytes: a hash of its first entry's fields, its count of
// entries, and its bytes. An empty summary stands for a node that takes no further entry.

import { hashText } from "../../../base/core/members/fingerprint.js";
import { integerIn } from "../numbers.js";
import { uint32At, uint32Text } from "../packing.js";
import { HALF_BYTES, halfAt, ID_BYTES } from "./stream-id.js";

/** Redis's default for `stream-node-max-bytes`. */
const NODE_BYTES = 4_096;
/** The listpack's own bytes, the node's two counters, and the end of its list of fields. */
const EMPTY_NODE_BYTES = 13;
const FLAGS_BYTES = 2;
const COUNT_AT = ID_BYTES + 4;
const BYTES_AT = COUNT_AT + 4;
/** The widths in bits of a listpack's signed integers. Each takes one byte more than the one before. */
const INTEGER_BITS = [13, 16, 24, 32];

/**
 * Returns the summary of the last node after an entry is added. The summary begins with `id` if the entry starts a new
 * node. A `maxEntries` of 0 means no limit.
 */
export function lastNodeAfter(
  node: string,
  id: string,
  words: readonly string[],
  maxEntries: number,
): string {
  const fieldCount = words.length / 2;
  let [hash, length, valueBytes] = [0, 0, 0];
  let fieldBytes = integerBytes(fieldCount);
  for (let at = 0; at < words.length; at += 2) {
    const [field, value] = [words[at] as string, words[at + 1] as string];
    hash = hashText(field, hash) >>> 0;
    length += field.length + value.length;
    fieldBytes += textBytes(field);
    valueBytes += textBytes(value);
  }
  const last = hasRoom(node, length, maxEntries || Infinity)
    ? node
    : id + uint32Text(hash) + uint32Text(0) + uint32Text(EMPTY_NODE_BYTES + fieldBytes);
  const distanceBytes = (at: number): number =>
    integerBytes(Number(halfAt(id, at)) - Number(halfAt(last, at)));
  // An entry omits its fields if they are those of the first. It ends with the count of its elements.
  const shapeBytes =
    hash === uint32At(last, ID_BYTES)
      ? integerBytes(fieldCount + 3)
      : fieldBytes + integerBytes(2 * fieldCount + 4);
  const bytes =
    FLAGS_BYTES + distanceBytes(0) + distanceBytes(HALF_BYTES) + valueBytes + shapeBytes;
  return (
    last.slice(0, COUNT_AT) +
    uint32Text(uint32At(last, COUNT_AT) + 1) +
    uint32Text(uint32At(last, BYTES_AT) + bytes)
  );
}

function hasRoom(node: string, length: number, maxEntries: number): boolean {
  if (node === "") return false;
  return uint32At(node, COUNT_AT) < maxEntries && uint32At(node, BYTES_AT) + length < NODE_BYTES;
}

/** Each element of a listpack is followed by its length, which these sizes include. */
function textBytes(text: string): number {
  const integer = integerIn(text);
  if (integer !== undefined) return integerBytes(Number(integer));
  const bytes = text.length + (text.length < 64 ? 1 : 2);
  return bytes + (bytes < 128 ? 1 : 2);
}

function integerBytes(value: number): number {
  if (value >= 0 && value < 128) return 2;
  const index = INTEGER_BITS.findIndex((bits) => Math.max(value, -1 - value) < 2 ** (bits - 1));
  return index < 0 ? 10 : 3 + index;
}
