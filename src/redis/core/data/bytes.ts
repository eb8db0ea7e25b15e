/** The most arguments that one call gets here. */
const STEP_BYTES = 8 * 1_024;

/** Returns a text with one character for each byte. */
export function textOfBytes(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < bytes.length; at += STEP_BYTES)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + STEP_BYTES));
  return text;
}
