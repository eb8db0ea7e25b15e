// Bytes as a string with one character for each. It takes less memory than an array, and needs no TextDecoder.

/** A call takes only so many arguments. */
const MAX_ARGUMENTS = 4_096;

export function textOfBytes(bytes: Uint8Array): string {
  // A view of a small array would move its bytes out of the heap, which costs more than the rest.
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
