// Formats a store's keys and values as text for the page. They are untrusted, because the application's end users may
// have written them.

import { toJson } from "@bufbuild/protobuf";
import { ValueSchema } from "@bufbuild/protobuf/wkt";
import type { Value } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { VALUE_CHARACTERS } from "./limits.js";

/** Characters that a browser would hide, or that would reorder the text around them. */
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;
/** The characters that one byte takes in hexadecimal: two digits and a space. */
const HEX_CHARACTERS = 3;

export interface ShownValue {
  readonly format: "JSON" | "bytes, as UTF-8" | "bytes, in hexadecimal";
  readonly text: string;
  readonly isCut: boolean;
}

/** Escapes invisible characters as `\uXXXX`, as the `gossip` command does. */
export function escapeInvisible(text: string): string {
  return text.replace(
    INVISIBLE,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

export function shownValue(value: Value | undefined): ShownValue {
  if (value?.kind.case === "json")
    return shown("JSON", JSON.stringify(toJson(ValueSchema, value.kind.value), undefined, 2));
  const data = value?.kind.value ?? new Uint8Array();
  const text = textIn(data);
  if (text !== undefined) return shown("bytes, as UTF-8", text);
  const first = data.subarray(0, VALUE_CHARACTERS / HEX_CHARACTERS + 2);
  const digits = Array.from(first, (byte) => byte.toString(16).padStart(2, "0"));
  return shown("bytes, in hexadecimal", digits.join(" "));
}

function shown(format: ShownValue["format"], whole: string): ShownValue {
  const text = whole.slice(0, VALUE_CHARACTERS).split("\n").map(escapeInvisible).join("\n");
  return { format, text, isCut: whole.length > VALUE_CHARACTERS };
}

/** Decodes the bytes as UTF-8 text. Returns undefined if they appear to be binary data. */
function textIn(data: Uint8Array): string | undefined {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(data);
  return /\ufffd|(?![\t\r\n])\p{Cc}/u.test(text) ? undefined : text;
}
