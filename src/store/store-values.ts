// Converts the values of a store to the text that its core keeps, and back.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../base/core/errors.js";
import { ENCODINGS } from "../base/core/payload.js";
import type { KindLogger } from "../base/logger.js";
import { jsonOf } from "../base/values/json-loss.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import { type Decoded, StateValues, ValuesContext } from "../base/values/state-values.js";
import type { ValueOptions } from "../base/values/value-options.js";
import { JSON_MARK } from "./core/copy/operations.js";
import { MAX_VALUE_BYTES } from "./core/model/store-frames.js";

const BYTES_MARK = String.fromCharCode(ENCODINGS.indexOf("bytes"));
const NOT_ASCII = /[\u0080-\uffff]/;

/**
 * Encodes and decodes the values of one store. Without a schema or a codec, a `Uint8Array` is stored as bytes and any
 * other value as JSON.
 */
export class StoreValues {
  readonly #subject: string;
  readonly #checked: StateValues<unknown> | undefined;

  constructor(
    subject: string,
    options: ValueOptions<StandardSchema | undefined, unknown>,
    logger: KindLogger,
  ) {
    this.#subject = subject;
    if (options.schema === undefined && options.codec === undefined) return;
    const context = new ValuesContext({ limits: { maxPayloadBytes: Infinity }, logger });
    this.#checked = new StateValues(context, subject, options);
  }

  /**
   * Encodes a value as the text that the store keeps.
   *
   * @throws GossipError INVALID_VALUE if the value cannot be encoded or is too large.
   */
  encode(value: unknown): string {
    const text = this.#textOf(value);
    if (text.length <= 1 + MAX_VALUE_BYTES) return text;
    const message = `the value has ${text.length - 1} bytes, and ${this.#subject} takes ${MAX_VALUE_BYTES}: split it, or keep it in a database`;
    throw new GossipError("INVALID_VALUE", message);
  }

  /**
   * Decodes a stored text.
   *
   * @throws GossipError INVALID_VALUE if the text cannot be decoded or fails the schema.
   */
  decode(text: string): unknown {
    const decoded = this.#checked?.decode(Buffer.from(text, "latin1")) ?? this.decodeQuietly(text);
    if (decoded.type === "invalid") throw decoded.error;
    return decoded.value;
  }

  /** Like `decode`, but returns an invalid value's error instead of throwing or logging it. */
  decodeQuietly(text: string): Decoded<unknown> {
    if (this.#checked !== undefined)
      return this.#checked.decodeQuietly(Buffer.from(text, "latin1"));
    const data = text.slice(1);
    if (text[0] === BYTES_MARK)
      return { type: "set", value: new Uint8Array(Buffer.from(data, "latin1")) };
    try {
      const json = NOT_ASCII.test(data) ? Buffer.from(data, "latin1").toString() : data;
      return { type: "set", value: JSON.parse(json) };
    } catch (cause) {
      return { type: "invalid", error: unreadable(this.#subject, cause) };
    }
  }

  #textOf(value: unknown): string {
    if (value === undefined) {
      const message = `${this.#subject} cannot hold undefined: delete the key`;
      throw new GossipError("INVALID_VALUE", message);
    }
    if (this.#checked !== undefined) return latin1Of(this.#checked.encode(value));
    if (isUint8Array(value)) return BYTES_MARK + latin1Of(value);
    const json = jsonOf(value);
    return JSON_MARK + (NOT_ASCII.test(json) ? latin1Of(Buffer.from(json)) : json);
  }
}

function unreadable(subject: string, cause: unknown): GossipError {
  const message = `${subject} has a value that is neither bytes nor JSON: delete its key`;
  return new GossipError("INVALID_VALUE", message, { cause });
}

function latin1Of({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString("latin1");
}
