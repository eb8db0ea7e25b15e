// Converts the values and outcomes of requests and questions to and from admin messages.

import { isUint8Array } from "node:util/types";
import { fromJson, type JsonValue, type MessageInitShape, toJson } from "@bufbuild/protobuf";
import { type Duration, ValueSchema as JsonSchema } from "@bufbuild/protobuf/wkt";
import type { Peer } from "gossip";
import type { AskedMember, QuestionReply, StandardSchema } from "gossip/internal/peer.js";
import type {
  AskAllRequest,
  AskRequest,
  ReplySchema,
  Value,
  ValueSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { copiedBytes } from "./messages.js";

/**
 * A schema that accepts any value. The admin service cannot validate values, because only the applications know their
 * schemas.
 */
export const ANY_VALUE: StandardSchema = {
  "~standard": { version: 1, vendor: "gossip", validate: (value) => ({ value }) },
};

/** Converts an application's value, which is bytes, JSON or undefined, to a protobuf `Value` message. */
export function valueMessage(value: unknown): MessageInitShape<typeof ValueSchema> {
  if (value === undefined) return {};
  if (isUint8Array(value)) return { kind: { case: "data", value: copiedBytes(value) } };
  try {
    return { kind: { case: "json", value: fromJson(JsonSchema, value as JsonValue) } };
  } catch {
    // The value is nested too deeply for a protobuf message, so send its JSON text as bytes instead.
    const text = new TextEncoder().encode(JSON.stringify(value));
    return { kind: { case: "data", value: copiedBytes(text) } };
  }
}

/** Extracts the application's value from a protobuf `Value` message: bytes, a JSON value, or undefined. */
export function sentValue(value: Value | undefined): unknown {
  if (value?.kind.case === "json") return toJson(JsonSchema, value.kind.value);
  return value?.kind.value;
}

/** Converts one member's reply or failure to a message. */
export function replyMessage(reply: QuestionReply): MessageInitShape<typeof ReplySchema> {
  const { from } = reply;
  if (reply.type === "answered") {
    return { from, outcome: { case: "answer", value: valueMessage(reply.value) } };
  }
  const { reason, message, code = "" } = reply;
  return { from, outcome: { case: "failure", value: { reason, message, code } } };
}

/** The duration in milliseconds, if it is set. */
export function timeoutMsOf(timeout: Duration | undefined): number | undefined {
  if (timeout === undefined) return undefined;
  return Number(timeout.seconds) * 1_000 + timeout.nanos / 1_000_000;
}

/**
 * Returns a predicate that selects the members to which a question is sent. A member must be among the request's
 * `addresses` (if any are given), have all the values in the request's `metadata`, and match the request's `where`
 * filter.
 */
export function isAskedBy(
  request: AskRequest | AskAllRequest,
  peer: Pick<Peer, "members">,
): (member: AskedMember) => boolean {
  const { addresses, metadata, where } = request;
  const wanted = Object.entries(metadata);
  const picked = peer.members({ where });
  return (member) => {
    const { address, info } = member;
    if (addresses.length > 0 && !addresses.includes(address)) return false;
    const held = new Map(Object.entries(info.metadata));
    return picked.has(address) && wanted.every(([key, text]) => held.get(key) === text);
  };
}
