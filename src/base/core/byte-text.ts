// Bytes as a string with one character for each. It takes less memory than an array, and needs no TextDecoder.

export function textOfBytes(bytes: Uint8Array): string {
  const parts: string[] = [];
  // A call takes only so many arguments.
  for (let at = 0; at < bytes.length; at += 4_096) {
    parts.push(Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + 4_096)));
  }
  return parts.join("");
}

export function bytesOfText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = text.charCodeAt(at);
  return bytes;
}
