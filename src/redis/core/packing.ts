// Packs strings and numbers into one string of bytes. The stored format uses these encodings, so they must not change.

/** A length from this value on is written as this byte, followed by four bytes. */
const LONG = 0xff;
const JOINED_TEXTS = 1_000;

/** Returns four bytes, most significant first, so that the texts sort as the numbers do. */
export function uint32Text(value: number): string {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255);
}

export function uint32At(text: string, at: number): number {
  const high = (text.charCodeAt(at) << 8) | text.charCodeAt(at + 1);
  return high * 65_536 + ((text.charCodeAt(at + 2) << 8) | text.charCodeAt(at + 3));
}

/** Prefixes a text with its length. No result is a prefix of another, so it can begin a sort key. */
export function packOne(text: string): string {
  const { length } = text;
  return (length < LONG ? String.fromCharCode(length) : `\xff${uint32Text(length)}`) + text;
}

export function pack(texts: readonly string[]): string {
  let packed = "";
  if (texts.length > JOINED_TEXTS) {
    // In V8, a concatenation keeps all its pieces, which for short texts take many times their length.
    for (let at = 0; at < texts.length; at += JOINED_TEXTS)
      packed += detached(pack(texts.slice(at, at + JOINED_TEXTS)));
    return packed;
  }
  for (const text of texts) packed += packOne(text);
  return packed;
}

/** Returns the position after the packed text that begins at `at`. */
export function endOfPacked(packed: string, at: number): number {
  const length = packed.charCodeAt(at);
  return length < LONG ? at + 1 + length : at + 5 + uint32At(packed, at + 1);
}

/** Returns the packed text that begins at `at`. */
export function unpackOne(packed: string, at: number): string {
  return packed.slice(at + (packed.charCodeAt(at) < LONG ? 1 : 5), endOfPacked(packed, at));
}

export function unpack(packed: string, start = 0, maxCount = Infinity): string[] {
  const texts: string[] = [];
  for (let at = start; at < packed.length && texts.length < maxCount;) {
    const end = endOfPacked(packed, at);
    texts.push(packed.slice(at + (packed.charCodeAt(at) < LONG ? 1 : 5), end));
    at = end;
  }
  return texts;
}

/** Copies a text. In V8, a slice keeps the whole string alive that it was cut from. */
export function detached(text: string): string {
  return ` ${text}`.slice(1);
}
