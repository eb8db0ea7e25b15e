// Converts between bytes and a string with one character per byte. Such a string takes less memory than a typed array,
// and needs no TextDecoder.

/**
 * The most bytes to pass to one `String.fromCharCode` call, because a function call accepts a limited number of
 * arguments.
 */
const MAX_ARGUMENTS = 4_096;

export function textOfBytes(bytes: Uint8Array): string {
  // Avoid `subarray` for a small array: creating a view makes V8 move the bytes off the heap, which costs more than the
  // conversion itself.
  if (bytes.length <= MAX_ARGUMENTS) return Reflect.apply(String.fromCharCode, undefined, bytes);
  const parts: string[] = [];
  for (let at = 0; at < bytes.length; at += MAX_ARGUMENTS) {
    parts.push(textOfBytes(bytes.subarray(at, at + MAX_ARGUMENTS)));
  }
  return parts.join("");
}

export function bytesOfText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = text.charCodeAt(at);
  return bytes;
}
