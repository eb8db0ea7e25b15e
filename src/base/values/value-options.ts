// The names, options and value types that topics, maps and presence share.

import { GossipError } from "../core/errors.js";
import { MAX_TOPIC_BYTES } from "../core/payload.js";
import { unlessString } from "../input/wrong-input.js";
import { isTooLong } from "../protobuf/utf8.js";
import type { Codec } from "./payload-encoding.js";
import type { SchemaInput, SchemaOutput, StandardSchema } from "./standard-schema.js";

/**
 * The type of the values that can be published or written: the schema's input type, or without a schema the codec's
 * value type, or else `Uint8Array`.
 */
export type PublishedValue<Schema, Value = Uint8Array> = Schema extends StandardSchema
  ? SchemaInput<Schema>
  : Value;
/**
 * The type of the values that are received or read: the schema's output type, or without a schema the codec's value
 * type, or else `Uint8Array`.
 */
export type ReceivedValue<Schema, Value = Uint8Array> = Schema extends StandardSchema
  ? SchemaOutput<Schema>
  : Value;

/** How the values of a topic, store, map or presence set are encoded and checked. */
export interface ValueOptions<
  Schema extends StandardSchema | undefined = undefined,
  Value = Uint8Array,
> {
  /**
   * The schema of values. Default none. Writing or publishing a value that does not match fails with INVALID_VALUE. A
   * subscriber or watcher that receives such a value gets an `invalid` event. A schema that checks writes must be
   * synchronous.
   */
  readonly schema?: Schema;
  /**
   * Replaces JSON, for example for dates, maps or protobuf. All members need the same codec. Default none. Without a
   * schema or a codec, a store takes bytes and JSON values, and the other features take only bytes.
   */
  readonly codec?: Codec<Value> | undefined;
}

/**
 * Validates a name or key. `what` describes it in the error message.
 *
 * @throws GossipError INVALID_OPTION unless it is a well-formed string of 1 to `maxBytes` bytes in UTF-8.
 */
export function checkName(name: string, what: string, maxBytes = MAX_TOPIC_BYTES): void {
  if (typeof name !== "string" || name === "" || isTooLong(name, maxBytes))
    throw new GossipError(
      "INVALID_OPTION",
      `${what} must have 1 to ${maxBytes} bytes in UTF-8${unlessString(name)}`,
    );
  // Encoding to UTF-8 would replace a lone surrogate, so other members would see a different name.
  if (!name.isWellFormed())
    throw new GossipError("INVALID_OPTION", `${what} has half of a surrogate pair`);
}
