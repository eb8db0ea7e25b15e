// Converts the values of presence sets and maps to stored bytes and back. The first stored byte identifies the
// encoding.

import { isUint8Array } from "node:util/types";
import { kept } from "../callbacks.js";
import { GossipError } from "../core/errors.js";
import type { Limits } from "../core/limits.js";
import type { Payload } from "../core/payload.js";
import { ENCODINGS, MAX_KEY_BYTES } from "../core/payload.js";
import { thrownText } from "../core/thrown.js";
import { knownOptions } from "../input/call-options.js";
import { quotingError } from "../input/refusals.js";
import { typeText } from "../input/wrong-input.js";
import type { KindLogger } from "../logger.js";
import { isTooLong } from "../protobuf/utf8.js";
import { borrowedPayloadOf, type Codec, checkCodec, decodePayload } from "./payload-encoding.js";
import { checkSchema, issuesText, type StandardSchema, validate } from "./standard-schema.js";
import { checkName } from "./value-options.js";

/** Selects the keys of a store, map or presence set by prefix. */
export interface KeyFilter {
  /** Selects only the keys that begin with this text. Default: all. */
  readonly prefix?: string | undefined;
}

/** A stored value, or the reason why this peer cannot use it. */
export type Decoded<Value> =
  | { readonly type: "set"; readonly value: Value }
  | { readonly type: "invalid"; readonly error: GossipError };

/** The size limit, logger and counter that are shared by all maps of a peer, or by all its presence sets. */
export class ValuesContext {
  /** The number of reads that found a value that could not be decoded or did not match its schema. */
  invalidReads = 0;
  readonly maxPayloadBytes: number;
  readonly logger: KindLogger;

  constructor({ limits, logger }: { limits: Pick<Limits, "maxPayloadBytes">; logger: KindLogger }) {
    this.maxPayloadBytes = limits.maxPayloadBytes;
    this.logger = logger;
  }

  /**
   * Counts and logs an invalid value. The log omits the key, which may be a session ID, and the schema's issues, which
   * quote the value.
   */
  onInvalid(what: string): void {
    this.invalidReads += 1;
    const text = `a value in ${what} is kept, but does not match this peer's schema or codec: the read's error has the details`;
    this.logger.warn({}, text, `invalid in ${what}`);
  }
}

/** Encodes, decodes and validates the values of one presence set or map. */
export class StateValues<Value> {
  readonly #context: ValuesContext;
  readonly #what: string;
  readonly #schema: StandardSchema | undefined;
  readonly #codec: Codec | undefined;

  /** `what` names the set or map in error and log messages. */
  constructor(
    context: ValuesContext,
    what: string,
    { schema, codec }: { schema?: StandardSchema | undefined; codec?: Codec | undefined },
  ) {
    checkCodec(codec);
    checkSchema(schema);
    this.#context = context;
    this.#what = what;
    this.#schema = schema;
    this.#codec = codec;
  }

  get #isBytes(): boolean {
    return this.#schema === undefined && this.#codec === undefined;
  }

  /**
   * Validates a value, and encodes it as the bytes to store.
   *
   * @throws GossipError INVALID_VALUE if the value cannot be encoded, is too large, or does not match the schema.
   */
  encode(value: unknown): Uint8Array {
    if (value === undefined) throw invalid(`${this.#what} cannot hold undefined: delete the key`);
    if (this.#isBytes && !isUint8Array(value)) {
      throw invalid(`${this.#what} takes a Uint8Array: give it a schema, or codec: json()`);
    }
    const { maxPayloadBytes } = this.#context;
    const payload = borrowedPayloadOf(value, maxPayloadBytes, this.#codec);
    // Validate the value as readers will decode it, which may differ from the original: for example, JSON turns a date
    // into a string.
    this.#read(payload);
    const stored = new Uint8Array(1 + payload.data.length);
    stored[0] = ENCODINGS.indexOf(payload.encoding);
    stored.set(payload.data, 1);
    return stored;
  }

  /**
   * Throws if a read uses a key that is not a string, because such a read never finds anything. Undefined and null are
   * accepted, since they usually stand for a missing id.
   */
  checkKeyType(key: unknown): void {
    if (typeof key === "string" || key === undefined || key === null) return;
    throw invalid(`${this.#what} has no key that is ${typeText(key)}: give a string`);
  }

  /** Decodes a stored value, and counts and logs it if it is invalid. The result never shares memory with `stored`. */
  decode(stored: Uint8Array): Decoded<Value> {
    const decoded = this.decodeQuietly(stored);
    if (decoded.type === "invalid") this.#context.onInvalid(this.#what);
    return decoded;
  }

  /** Like {@link decode}, but does not count or log an invalid value. */
  decodeQuietly(stored: Uint8Array): Decoded<Value> {
    try {
      const encoding = ENCODINGS[stored[0] ?? 0];
      if (encoding === undefined || encoding === "none") throw invalid("its encoding is unknown");
      const data = stored.subarray(1);
      const isParsed = encoding === "json" && this.#schema && this.#codec === undefined;
      const value = this.#read({ encoding, data: isParsed ? data : new Uint8Array(data) });
      return { type: "set", value: value as Value };
    } catch (cause) {
      const error = quotingError(
        "a stored value does not match the schema or codec",
        thrownText(cause),
        { cause },
      );
      return { type: "invalid", error };
    }
  }

  #read(payload: Payload): unknown {
    if (this.#isBytes) return payload.data;
    const value = decodePayload(payload, this.#codec);
    const result = this.#schema === undefined ? { value } : validate(this.#schema, value);
    if ("then" in result) {
      void kept(result);
      throw invalid(`the schema of ${this.#what} must be synchronous`);
    }
    if (result.issues === undefined) return result.value;
    const summary = "the value does not match the schema";
    throw quotingError(summary, `${summary}: ${issuesText(result.issues)}`);
  }
}

/**
 * Validates a key.
 *
 * @throws GossipError INVALID_OPTION unless the key is a well-formed string of 1 to `MAX_KEY_BYTES` bytes in UTF-8.
 */
export function checkKey(key: string): void {
  checkName(key, "a key", MAX_KEY_BYTES);
}

/**
 * Whether the key is a string that {@link checkKey} would reject. Such a key may come from an end user, so reads and
 * deletes treat it as absent instead of throwing.
 */
export function isImpossibleKey(key: unknown): boolean {
  if (typeof key !== "string") return false;
  return key === "" || isTooLong(key, MAX_KEY_BYTES) || !key.isWellFormed();
}

/**
 * Returns the key prefix from the options of `keys`, `entries` or `watch`. It is empty if none is given.
 *
 * @throws GossipError INVALID_OPTION if the options are not an object, or the prefix is not a string.
 */
export function prefixOf(call: "keys" | "entries" | "watch", options: KeyFilter): string {
  if (typeof options === "object" && options !== null) {
    const names = call === "watch" ? ["prefix", "signal"] : ["prefix"];
    const { prefix = "" } = knownOptions(call, options, names);
    if (typeof prefix === "string") return plainPrefix(prefix);
  }
  throw new GossipError("INVALID_OPTION", 'select keys with an object like { prefix: "user-" }');
}

/** Returns the prefix unchanged, and throws if it ends in `*` like a Redis glob pattern. */
export function plainPrefix(prefix: string): string {
  if (prefix.endsWith("*"))
    throw new GossipError("INVALID_OPTION", 'a prefix is not a pattern: remove its final "*"');
  return prefix;
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_VALUE", message);
}
