// Values of applications to bytes and back: bytes as they are, and all else as JSON.

import { isUint8Array } from "node:util/types";
import { GossipError } from "../../core/base/errors.js";
import { thrownText } from "../../core/base/thrown.js";
import { NO_PAYLOAD, type Payload } from "../../core/messages/message.js";
import { issuesText, type StandardSchema } from "./standard-schema.js";

const TO_UTF8 = new TextEncoder();
const FROM_UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * A value as it is sent.
 *
 * @throws GossipError INVALID_VALUE for one that JSON has no place for, or that is too long.
 */
export function payloadOf(value: unknown, maxPayloadBytes: number): Payload {
  if (value === undefined) return NO_PAYLOAD;
  const isBytes = isUint8Array(value);
  const data = isBytes ? new Uint8Array(value) : TO_UTF8.encode(jsonOf(value));
  if (data.length <= maxPayloadBytes) return { encoding: isBytes ? "bytes" : "json", data };
  const message = `the value has ${data.length} bytes, and ${maxPayloadBytes} can be sent: send less, or raise limits.maxPayloadBytes of all peers`;
  throw new GossipError("INVALID_VALUE", message);
}

/** The value that was sent. */
export function sentValue({ encoding, data }: Payload): unknown {
  if (encoding === "none") return undefined;
  return encoding === "bytes" ? data : JSON.parse(FROM_UTF8.decode(data));
}

/** The value that was sent, as a schema makes it. Rejects with what is wrong with it. */
export async function checkedValue(payload: Payload, schema: StandardSchema): Promise<unknown> {
  const result = await schema["~standard"].validate(sentValue(payload));
  if (result.issues === undefined) return result.value;
  throw new GossipError("INVALID_VALUE", issuesText(result.issues));
}

function jsonOf(value: unknown): string {
  let json: string | undefined;
  let cause: unknown;
  try {
    json = JSON.stringify(value);
  } catch (error) {
    cause = error;
  }
  if (json !== undefined) return json;
  const why = cause === undefined ? `JSON has no ${typeof value}` : thrownText(cause);
  const message = `the value cannot be sent (${why}): send bytes, or what JSON.stringify takes`;
  throw new GossipError("INVALID_VALUE", message, { cause });
}
