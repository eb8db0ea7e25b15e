// The values of applications, as every feature carries them.

/** How a value is written; `none` is no value at all. */
export type Encoding = "none" | "bytes" | "json";

/** Payload encodings, by wire number. */
export const ENCODINGS = ["none", "bytes", "json"] as const;

/** What an application sends, as bytes. */
export interface Payload {
  readonly encoding: Encoding;
  readonly data: Uint8Array;
}

/** The maximum size of the encoded headers of one message or request. */
export const MAX_HEADER_BYTES = 8_192;

/** No value. */
export const NO_PAYLOAD: Payload = { encoding: "none", data: new Uint8Array(0) };

/** Bytes of the name of a topic, map or presence set, in UTF-8. */
export const MAX_TOPIC_BYTES = 256;
/** Bytes of a key in UTF-8. */
export const MAX_KEY_BYTES = 1_024;
