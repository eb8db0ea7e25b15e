// Compresses lists of member records. They compress well, because their addresses and names are similar.

import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { RejectionCounter } from "../../base/core/rejection.js";
import { ANY_INFLATION, type Inflation } from "../../base/core/throttling/caller-accounts.js";
import { thrownCode } from "../../base/core/thrown.js";

/** The size up to which input is sent uncompressed, because compressing it is not worthwhile. */
const MIN_BYTES = 1_024;
/** The deflate compression level. Higher levels take much longer and gain little. */
const LEVEL = 6;

/** Compresses the bytes. Returns undefined if they are short or would not shrink. */
export function deflated(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length <= MIN_BYTES) return undefined;
  const smaller = deflateRawSync(bytes, { level: LEVEL });
  return smaller.length < bytes.length ? smaller : undefined;
}

/**
 * Decompresses the bytes. Returns undefined, and adds a rejection, if the result exceeds `maxBytes` or the sender has
 * used up its decompression budget (`inflation`). Throws if the bytes are not valid deflate data.
 */
export function inflated(
  bytes: Uint8Array,
  maxBytes: number,
  rejections: RejectionCounter,
  inflation: Inflation = ANY_INFLATION,
): Uint8Array | undefined {
  if (!inflation.isOpen()) {
    rejections.add("over-share", `${bytes.length} compressed bytes`);
    return undefined;
  }
  try {
    // Stop decompressing at `maxBytes`, because a few compressed bytes can expand enormously.
    const before = inflateRawSync(bytes, { maxOutputLength: maxBytes });
    inflation.onInflated(before.length);
    return before;
  } catch (error) {
    // Decompression failed. Charge the full `maxBytes` to the sender's decompression budget, because the failed attempt
    // may have cost that much work.
    inflation.onInflated(maxBytes);
    if (!isTooLarge(error)) throw error;
    rejections.add("inflated-too-long", `${bytes.length} compressed bytes`);
    return undefined;
  }
}

function isTooLarge(error: unknown): boolean {
  return thrownCode(error) === "ERR_BUFFER_TOO_LARGE";
}
