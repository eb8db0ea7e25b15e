// The frame of a stored file:
//
//   a name in ASCII, the version as four bytes (lowest first), the content, the SHA-256 of all that precedes it

import { createHash } from "node:crypto";

export const CHECKSUM_BYTES = 32;

/** One kind of file. */
export interface FileFormat {
  readonly magic: string;
  readonly version: number;
  /** For messages, such as "a map file". */
  readonly noun: string;
}

/** The chunks of a file. The last one is the checksum. */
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

/** The content of a file, or why it cannot be used, in words that follow the file's name. */
export function unsealed({ magic, version, noun }: FileFormat, file: Buffer): Buffer | string {
  const body = file.subarray(0, -CHECKSUM_BYTES);
  if (body.length < magic.length + 4 || body.toString("latin1", 0, magic.length) !== magic)
    return `is not ${noun}`;
  const found = body.readUInt32LE(magic.length);
  if (found !== version) return `has format ${found}, and this release reads ${version}`;
  const isIntact = createHash("sha256").update(body).digest().equals(file.subarray(body.length));
  return isIntact ? body.subarray(magic.length + 4) : "is damaged: its checksum does not match";
}
