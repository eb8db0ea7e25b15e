// The payload type in which all features carry application values.

/** How a value is encoded. `none` means that there is no value. */
export type Encoding = "none" | "bytes" | "json";

/** The payload encodings, indexed by the number that represents each on the wire. */
export const ENCODINGS = ["none", "bytes", "json"] as const;

/** An application value, encoded as bytes. */
export interface Payload {
  readonly encoding: Encoding;
  readonly data: Uint8Array;
}

/** The maximum size of the encoded headers of one message or request. */
export const MAX_HEADER_BYTES = 8_192;

/** The payload that represents the absence of a value. */
export const NO_PAYLOAD: Payload = { encoding: "none", data: new Uint8Array(0) };

/** The maximum size of the name of a topic, map or presence set, in bytes of UTF-8. */
export const MAX_TOPIC_BYTES = 256;
/** The maximum size of a key, in bytes of UTF-8. */
export const MAX_KEY_BYTES = 1_024;
