// Serializes Next.js cache entries, which contain buffers and maps, to bytes for the store.

import { promisify } from "node:util";
import { deserialize, serialize } from "node:v8";
import { brotliCompress, brotliDecompress, constants } from "node:zlib";
import { MAX_VALUE_BYTES } from "../../store/core/model/store-frames.js";
import type { CacheEntry } from "./next-host.js";

/**
 * Serializes a cache entry. The entry is compressed only if it exceeds the store's value size limit, because
 * decompression slows down every cache hit.
 */
export async function encodeEntry(entry: CacheEntry | null): Promise<Uint8Array> {
  const bytes = serialize({ entry });
  if (bytes.length <= MAX_VALUE_BYTES) return bytes;
  const params = { [constants.BROTLI_PARAM_QUALITY]: 4 };
  return serialize({ compressed: await promisify(brotliCompress)(bytes, { params }) });
}

export async function decodeEntry(bytes: Uint8Array): Promise<CacheEntry | null> {
  const { entry, compressed } = deserialize(bytes);
  return compressed ? deserialize(await promisify(brotliDecompress)(compressed)).entry : entry;
}
