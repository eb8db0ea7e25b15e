// Converts between bytes and texts that have one character for each byte. Base64 is the fastest way without `Buffer`.

declare function atob(base64: string): string;
declare function btoa(text: string): string;

export function textOfBytes(bytes: Uint8Array): string {
  return atob(bytes.toBase64());
}

export function bytesOfText(text: string): Uint8Array {
  return Uint8Array.fromBase64(btoa(text));
}
