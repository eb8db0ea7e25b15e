// The envelope of a stored file. It consists of a magic string in ASCII, the format version as a little-endian 32-bit
// integer, the content, and the SHA-256 of all preceding bytes.

import { createHash } from "node:crypto";

export const CHECKSUM_BYTES = 32;

/**
 * Describes one kind of checksummed file: the magic string and format version in its header, and its name for error
 * messages.
 */
export interface FileFormat {
  readonly magic: string;
  readonly version: number;
  /** The name of this kind of file in error messages, such as "a map file". */
  readonly noun: string;
}

/** Yields the chunks of a complete file: the header, the content, and finally the checksum. */
export function* sealed(
  { magic, version }: FileFormat,
  content: Iterable<Uint8Array>,
): Generator<Uint8Array> {
  const header = Buffer.alloc(magic.length + 4);
  header.writeUInt32LE(version, header.write(magic));
  const hash = createHash("sha256").update(header);
  yield header;
  for (const chunk of content) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}

/**
 * Verifies a file's header and checksum, and returns its content. If the file is unusable, returns the reason as a
 * phrase to append to the file's name, such as "is not a map file".
 */
export function unsealed({ magic, version, noun }: FileFormat, file: Buffer): Buffer | string {
  const body = file.subarray(0, -CHECKSUM_BYTES);
  if (body.length < magic.length + 4 || body.toString("latin1", 0, magic.length) !== magic)
    return `is not ${noun}`;
  const found = body.readUInt32LE(magic.length);
  if (found !== version) return `has format ${found}, and this release reads ${version}`;
  const isIntact = createHash("sha256").update(body).digest().equals(file.subarray(body.length));
  return isIntact ? body.subarray(magic.length + 4) : "is damaged: its checksum does not match";
}
