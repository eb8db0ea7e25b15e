// A request's name together with its schemas and codecs, so that both ends share one typed definition.

import { GossipError } from "../base/core/errors.js";
import { knownOptions } from "../base/input/call-options.js";
import { unlessString } from "../base/input/wrong-input.js";
import { type Codec, checkCodec } from "../base/values/payload-encoding.js";
import {
  checkSchema,
  type SchemaInput,
  type SchemaOutput,
  type StandardSchema,
} from "../base/values/standard-schema.js";
import { MAX_REQUEST_NAME_LENGTH } from "./core/message.js";

/**
 * The type of the value that a handler receives: the schema's output if there is a schema, otherwise the codec's
 * decoded type, otherwise bytes.
 */
export type TaskOf<Schema, Decoded = Uint8Array> = Schema extends StandardSchema
  ? SchemaOutput<Schema>
  : Decoded;
/**
 * The type of a value that is sent, either by a request's caller or as a handler's result. It is the schema's input
 * type, or `unknown` without a schema.
 */
export type ResultOf<Schema> = Schema extends StandardSchema ? SchemaInput<Schema> : unknown;
/** The value and the options of a request. The value may be omitted only if the request's schema accepts undefined. */
export type RequestArguments<Task, Options> =
  undefined extends ResultOf<Task>
    ? [value?: ResultOf<Task>, options?: Options]
    : [value: ResultOf<Task>, options?: Options];
/** The type of the answer that a caller receives: the output of the answer schema, or `unknown` without a schema. */
export type AnswerOf<Schema> = Schema extends StandardSchema ? SchemaOutput<Schema> : unknown;

/** How a request's value (its task) and its answer are validated and encoded. */
export interface RequestFormat<
  Task extends StandardSchema | undefined = undefined,
  Result extends StandardSchema | undefined = undefined,
  Decoded = Uint8Array,
> {
  /**
   * The schema of the task, which is the value that the caller sends. The handler's peer refuses a task that does not
   * match. Without a schema or a codec, the handler receives bytes; for a task sent as JSON, these are the JSON text.
   */
  readonly schema?: Task;
  /**
   * The schema of the answer. If the handler's result does not match, the request fails. Fields that the schema strips
   * are not sent, provided that the caller gets the same value without them. Default none.
   */
  readonly answer?: Result;
  /** A codec that encodes the request's value and its answer instead of JSON. Default none. */
  readonly codec?: Codec<Decoded> | undefined;
  /**
   * A separate codec for the answer, for formats such as protobuf in which request and answer have different types.
   * Default: `codec`.
   */
  readonly answerCodec?: Codec | undefined;
}

/**
 * A request's name with its schemas and codecs, as returned by {@link defineRequest}. A definition can be passed
 * wherever the name of a request is expected.
 */
export interface RequestDefinition<
  Task extends StandardSchema | undefined = undefined,
  Result extends StandardSchema | undefined = undefined,
  Decoded = Uint8Array,
> extends RequestFormat<Task, Result, Decoded> {
  /** The name of the request. */
  readonly name: string;
}

/** A `RequestFormat` with any type arguments. */
export type AnyFormat = RequestFormat<
  StandardSchema | undefined,
  StandardSchema | undefined,
  unknown
>;
/** A `RequestDefinition` with any type arguments. */
export type AnyDefinition = AnyFormat & { readonly name: string };

/** The names of the options in a {@link RequestFormat}. */
export const FORMAT_OPTIONS = ["schema", "answer", "codec", "answerCodec"] as const;

/**
 * Defines a request once, for the handler and for its callers.
 *
 * ```ts
 * import { defineRequest } from "gossip";
 * import * as v from "valibot";
 *
 * const add = defineRequest("add", { schema: v.array(v.number()), answer: v.number() });
 * peer.handle(add, {}, (numbers) => numbers.reduce((sum, each) => sum + each, 0));
 * const sum = await peer.requestAny(add, [1, 2]);
 * ```
 *
 * @throws {@link GossipError} INVALID_OPTION.
 */
export function defineRequest<
  Task extends StandardSchema | undefined = undefined,
  Result extends StandardSchema | undefined = undefined,
  Decoded = Uint8Array,
>(
  name: string,
  format: RequestFormat<Task, Result, Decoded> = {},
): RequestDefinition<Task, Result, Decoded> {
  const definition = definitionOf(name, knownOptions("defineRequest", format, FORMAT_OPTIONS));
  return Object.freeze(definition) as RequestDefinition<Task, Result, Decoded>;
}

/**
 * Validates a request's name or definition, and merges it with the call's options, which take precedence.
 *
 * @throws GossipError INVALID_OPTION
 */
export function definitionOf(request: string | AnyDefinition, options: AnyFormat): AnyDefinition {
  const isDefined = typeof request === "object" && request !== null;
  const name = isDefined ? request.name : request;
  if (typeof name !== "string" || name === "" || name.length > MAX_REQUEST_NAME_LENGTH) {
    const message = `the name of a request must have 1 to ${MAX_REQUEST_NAME_LENGTH} characters${unlessString(name)}`;
    throw new GossipError("INVALID_OPTION", message);
  }
  const defined = isDefined ? request : options;
  const { schema = defined.schema, answer = defined.answer } = options;
  const { codec = defined.codec, answerCodec = defined.answerCodec } = options;
  checkSchema(schema, "schema");
  checkSchema(answer, "answer");
  checkCodec(codec);
  checkCodec(answerCodec, "answerCodec");
  return { name, schema, answer, codec, answerCodec };
}
