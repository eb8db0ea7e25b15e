// CRC-32, with a fallback for runtimes whose `node:zlib` does not export it, such as Node.js before 20.15.

import zlib from "node:zlib";

/** A gzip stream ends with the CRC-32 of its content, and the content's length. */
const TRAILER_BYTES = 8;

export function crc32(bytes: Uint8Array): number {
  if (zlib.crc32 !== undefined) return zlib.crc32(bytes);
  const stream = zlib.gzipSync(bytes, { level: zlib.constants.Z_NO_COMPRESSION });
  return stream.readUInt32LE(stream.length - TRAILER_BYTES);
}
