// Subscribes to topics of any payload, JSON or bytes, and converts their events to admin messages.

import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Peer, Subscription, TopicEvent } from "gossip/internal/peer.js";
import type {
  SubscribeRequest,
  SubscribeResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { ANY_VALUE, valueMessage } from "../common/values.js";
import { libraryFrom } from "./topic-cursor.js";

/** Subscribes to values of any kind, on a topic or a pattern. */
export function subscribeToAny(
  peer: Peer,
  { topic, pattern, from }: Pick<SubscribeRequest, "topic" | "pattern" | "from">,
  signal?: AbortSignal,
): Subscription<unknown> {
  const [schema, options] = [ANY_VALUE, { from: libraryFrom(from), signal }];
  if (pattern) return peer.subscribe(topic, { ...options, schema });
  return peer.topic(topic, { schema }).subscribe(options);
}

/** Converts a topic event to the admin service's `SubscribeResponse` message. The response's cursor is left unset. */
export function topicMessage(
  event: TopicEvent<unknown>,
  isPattern: boolean,
): MessageInitShape<typeof SubscribeResponseSchema> {
  const head = { from: event.from, topic: isPattern ? event.topic : "" };
  switch (event.type) {
    case "message": {
      const { id, clock, headers = {} } = event;
      const value = {
        id,
        headers,
        clock: BigInt(clock),
        value: valueMessage(event.value),
      };
      return { ...head, event: { case: "message", value } };
    }
    case "gap":
      return {
        ...head,
        event: { case: "gap", value: gapOf(event.missed, event.reason, event.countUnknown) },
      };
    case "invalid":
      return { ...head, event: { case: "gap", value: gapOf(1, event.reason) } };
    default:
      return event satisfies never;
  }
}

function gapOf(missed: number, reason: string, countUnknown = false) {
  return { missed: BigInt(missed), reason, countUnknown };
}
