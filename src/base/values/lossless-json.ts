// JSON.stringify turns a Map into {} and NaN into null without an error. This file refuses such values.

import { isDate, isMap, isNativeError, isSet } from "node:util/types";
import { GossipError } from "../core/errors.js";
import { thrownText } from "../core/thrown.js";

/** A part of a value that JSON does not preserve. */
interface Loss {
  readonly kind: string;
  readonly path: (string | number)[];
}

const PLAIN_KINDS = new Set(["Object", "String", "Boolean", "Number"]);

/**
 * The JSON text of a value. As in `JSON.stringify`, `toJSON` is honoured, and properties that are undefined or
 * functions are left out.
 *
 * @throws GossipError INVALID_VALUE if JSON cannot represent the value, or would lose a part of it.
 */
export function losslessJson(value: unknown): string {
  let json: string | undefined;
  let loss: Loss | undefined;
  try {
    // Stringify first: it rejects cycles, so the walk ends. A replacer would be several times slower.
    json = JSON.stringify(value);
    loss = lossIn(value);
  } catch (cause) {
    throw refusal(thrownText(cause), { cause });
  }
  if (json === undefined) throw refusal(`JSON has no ${typeof value}`);
  if (loss === undefined) return json;
  const place = loss.path.length === 0 ? "" : ` at ${loss.path.join(".")}`;
  throw refusal(`JSON would lose the ${loss.kind}${place}`);
}

function refusal(reason: string, options?: { readonly cause: unknown }): GossipError {
  const message = `the value cannot be sent (${reason}): send plain data or a Uint8Array, or pass a codec`;
  return new GossipError("INVALID_VALUE", message, options);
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

/** These may have enumerable properties, but do not survive as them. */
function hasHiddenContent(value: object): boolean {
  return isMap(value) || isSet(value) || isNativeError(value) || ArrayBuffer.isView(value);
}
