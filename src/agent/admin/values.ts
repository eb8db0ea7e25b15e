// Requests and questions through the admin service: values, and what came of them, as messages.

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
} from "../gen/gossip/admin/v1/admin_pb.js";
import { copiedBytes } from "./messages.js";

/** The applications know what their values are; here all pass. */
export const ANY_VALUE: StandardSchema = {
  "~standard": { version: 1, vendor: "gossip", validate: (value) => ({ value }) },
};

/** What an application sends, as a message. */
export function valueMessage(value: unknown): MessageInitShape<typeof ValueSchema> {
  if (value === undefined) return {};
  if (isUint8Array(value)) return { kind: { case: "data", value: copiedBytes(value) } };
  try {
    return { kind: { case: "json", value: fromJson(JsonSchema, value as JsonValue) } };
  } catch {
    // Nested too deep for a message: its text says the same.
    const text = new TextEncoder().encode(JSON.stringify(value));
    return { kind: { case: "data", value: copiedBytes(text) } };
  }
}

/** What a message stands for: bytes, whatever JSON has, or nothing. */
export function sentValue(value: Value | undefined): unknown {
  if (value?.kind.case === "json") return toJson(JsonSchema, value.kind.value);
  return value?.kind.value;
}

/** What came of a request, or of a question at one member. */
export function replyMessage(reply: QuestionReply): MessageInitShape<typeof ReplySchema> {
  const { from } = reply;
  if (reply.type === "answered") {
    return { from, outcome: { case: "answer", value: valueMessage(reply.value) } };
  }
  const { reason, message, code = "" } = reply;
  return { from, outcome: { case: "failure", value: { reason, message, code } } };
}

/** How long to wait, where that is said. */
export function timeoutMsOf(timeout: Duration | undefined): number | undefined {
  if (timeout === undefined) return undefined;
  return Number(timeout.seconds) * 1_000 + timeout.nanos / 1_000_000;
}

/** Whom a question is for: those at one of the addresses, where any is given, with all of the metadata. */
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
