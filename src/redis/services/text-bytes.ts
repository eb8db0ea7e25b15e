// Converts between text and the strings of `src/redis`, which hold one byte in each character.

export function bytesOf(text: string): string {
  return isAscii(text) ? text : Buffer.from(text).toString("latin1");
}

export function decodedText(bytes: string): string {
  return isAscii(bytes) ? bytes : Buffer.from(bytes, "latin1").toString();
}

export function isAscii(text: string): boolean {
  return Buffer.byteLength(text) === text.length;
}
