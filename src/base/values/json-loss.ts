// JSON.stringify turns a Map into {} and NaN into null without an error. This file finds such losses.

import { isDate, isMap, isNativeError, isSet } from "node:util/types";
import { kept } from "../callbacks.js";
import type { GossipError } from "../core/errors.js";
import { thrownText } from "../core/thrown.js";
import { quotingError } from "../input/refusals.js";
import { type Logger, warnOnce } from "../logger.js";
import { isSameOutput } from "./schema-output.js";
import type { StandardSchema } from "./standard-schema.js";

/** A part of a value that JSON does not preserve. */
interface Loss {
  readonly kind: string;
  readonly path: (string | number)[];
}

/**
 * Where a value is being sent: the destination's name, schema and logger. They are needed to detect and report data
 * that JSON would lose.
 */
export interface JsonUse {
  /** Names the value's destination in warnings and errors, such as `the topic "news"`. */
  readonly subject: string;
  readonly schema: StandardSchema | undefined;
  readonly logger: Logger;
}

const ADVICE = "send plain data or a Uint8Array, or pass a codec";
const PLAIN_KINDS = new Set(["Object", "String", "Boolean", "Number"]);

/**
 * Serialises a value as JSON. As in `JSON.stringify`, `toJSON` is honoured, and properties that are undefined or
 * functions are left out. Data that JSON would lose is detected only if `use` is given.
 *
 * @throws GossipError INVALID_VALUE if JSON cannot represent the value, or if the lost data would change the schema's
 * output.
 */
export function jsonOf(value: unknown, use?: JsonUse): string {
  let json: string | undefined;
  let loss: Loss | undefined;
  try {
    // Stringify first, because it rejects cycles, on which `lossIn` would never end. Detecting losses in a replacer
    // would be several times slower.
    json = JSON.stringify(value);
    loss = use && lossIn(value);
  } catch (cause) {
    throw refusal(thrownText(cause), { cause });
  }
  if (json === undefined) throw refusal(`JSON has no ${typeof value}`);
  if (use === undefined || loss === undefined) return json;
  const { subject, schema, logger } = use;
  const place = loss.path.length === 0 ? "" : ` at ${loss.path.join(".")}`;
  const fault = `JSON loses the ${loss.kind}${place} in ${subject}`;
  if (schema !== undefined && changesOutput(value, json, schema)) throw refusal(fault);
  warnOnce(logger, `${fault}: ${ADVICE}`, `${loss.kind} in ${subject}`);
  return json;
}

function refusal(reason: string, options?: { readonly cause: unknown }): GossipError {
  const message = `the value cannot be sent (${reason}): ${ADVICE}`;
  const summary = "JSON cannot hold a part of the value, such as a BigInt, a cycle or a Map";
  return quotingError(summary, message, options);
}

/**
 * Whether the schema's output for `value` would differ after a JSON round trip. Returns false if this cannot be
 * determined, because the schema is asynchronous or not deterministic (for example, it fills in a time or a random id).
 */
function changesOutput(value: unknown, json: string, schema: StandardSchema): boolean {
  const received = outputOf(JSON.parse(json), schema);
  if (isSameOutput(received, outputOf(restored(value, JSON.parse(json)), schema))) return false;
  return isSameOutput(received, outputOf(JSON.parse(json), schema));
}

function outputOf(input: unknown, schema: StandardSchema): { value: unknown } | undefined {
  try {
    const result = schema["~standard"].validate(input);
    if ("then" in result) return void kept(result);
    return result.issues === undefined ? { value: result.value } : undefined;
  } catch {
    return undefined;
  }
}

/** Copies the parts that JSON lost from the original value back into its parsed JSON. */
function restored(value: unknown, parsed: unknown): unknown {
  const loss = lossIn(value);
  if (loss === undefined) return parsed;
  if (loss.path.length === 0) return value;
  const [from, to] = [value, parsed] as [Record<string, unknown>, Record<string, unknown>];
  for (const key of Object.keys(to)) to[key] = restored(from[key], to[key]);
  return to;
}

function lossIn(value: unknown): Loss | undefined {
  if (typeof value === "number") {
    return Number.isFinite(value) ? undefined : { kind: `number ${value}`, path: [] };
  }
  if (typeof value !== "object" || value === null) return undefined;
  if (typeof (value as { toJSON?: unknown }).toJSON === "function") {
    const isInvalid = isDate(value) && Number.isNaN(value.getTime());
    return isInvalid ? { kind: "invalid Date", path: [] } : undefined;
  }
  return Array.isArray(value) ? lossInArray(value) : lossInObject(value);
}

function lossInArray(value: readonly unknown[]): Loss | undefined {
  for (let index = 0; index < value.length; index++) {
    const loss = lossIn(value[index]);
    if (loss !== undefined) return { kind: loss.kind, path: [index, ...loss.path] };
  }
  return undefined;
}

function lossInObject(value: object): Loss | undefined {
  const keys = Object.keys(value);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
    if (hasHiddenContent(value) || (keys.length === 0 && !PLAIN_KINDS.has(kind)))
      return { kind, path: [] };
  }
  for (const key of keys) {
    const loss = lossIn((value as Record<string, unknown>)[key]);
    if (loss !== undefined) return { kind: loss.kind, path: [key, ...loss.path] };
  }
  return undefined;
}

/**
 * Whether the object is of a built-in type whose content JSON loses or distorts, even if the object has enumerable
 * properties.
 */
function hasHiddenContent(value: object): boolean {
  return isMap(value) || isSet(value) || isNativeError(value) || ArrayBuffer.isView(value);
}
