// JSON.stringify turns a Map into {} and NaN into null without an error. This file refuses such losses.

import { isDate, isMap, isNativeError, isSet } from "node:util/types";
import type { GossipError } from "../core/errors.js";
import { thrownText } from "../core/thrown.js";
import { quotingError } from "../input/refusals.js";

/** A part of a value that JSON does not preserve. */
interface Loss {
  readonly kind: string;
  readonly path: (string | number)[];
}

const ADVICE = "send plain data or a Uint8Array, or pass a codec";
const PLAIN_KINDS = new Set(["Object", "String", "Boolean", "Number"]);

/**
 * Serialises a value as JSON. As in `JSON.stringify`, `toJSON` is honoured, and properties that are undefined or
 * functions are left out.
 *
 * @throws GossipError INVALID_VALUE if JSON cannot represent the value, or would lose a part of it.
 */
export function jsonOf(value: unknown): string {
  let json: string | undefined;
  let loss: Loss | undefined;
  try {
    // Stringify first, because it rejects cycles, on which `lossIn` would never end. Detecting losses in a replacer
    // would be several times slower.
    json = JSON.stringify(value);
    loss = lossIn(value);
  } catch (cause) {
    throw refusal(thrownText(cause), { cause });
  }
  if (json === undefined) throw refusal(`JSON has no ${typeof value}`);
  if (loss === undefined) return json;
  const place = loss.path.length === 0 ? "" : ` at ${loss.path.join(".")}`;
  throw refusal(`JSON loses the ${loss.kind}${place}`);
}

function refusal(reason: string, options?: { readonly cause: unknown }): GossipError {
  const message = `the value cannot be sent (${reason}): ${ADVICE}`;
  const summary = "JSON cannot hold a part of the value, such as a BigInt, a cycle or a Map";
  return quotingError(summary, message, options);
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
