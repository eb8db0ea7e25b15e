// Topics through the admin service: whatever is published, JSON or bytes, and what its subscribers are told.

import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Peer, StandardSchema, Topic, TopicEvent } from "gossip/internal/peer.js";
import type { SubscribeResponseSchema } from "../gen/gossip/admin/v1/admin_pb.js";
import { ANY_VALUE, valueMessage } from "./values.js";

/** A topic on which values of any kind are published and read. */
export function topicOfAny(peer: Peer, name: string): Topic<StandardSchema> {
  return peer.topic(name, { schema: ANY_VALUE });
}

/** What a subscriber is told, as a message without a cursor. */
export function topicMessage(
  event: TopicEvent<unknown>,
): MessageInitShape<typeof SubscribeResponseSchema> {
  const { from } = event;
  switch (event.type) {
    case "message": {
      const { id, clock } = event;
      const value = { id, clock: BigInt(clock), value: valueMessage(event.value) };
      return { from, event: { case: "message", value } };
    }
    case "gap":
      return { from, event: { case: "gap", value: gapOf(event.missed, event.reason) } };
    case "invalid":
      return { from, event: { case: "gap", value: gapOf(1, event.reason) } };
    default:
      return event satisfies never;
  }
}

function gapOf(missed: number, reason: string) {
  return { missed: BigInt(missed), reason };
}
