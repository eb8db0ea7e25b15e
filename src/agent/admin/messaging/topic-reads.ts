// The methods of the admin service that read topics: streaming, long polling and statistics.

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type {
  Peer,
  RetainedMessage,
  Subscription,
  TopicSubscription,
} from "gossip/internal/peer.js";
import {
  type PollMessagesRequest,
  type SubscribeRequest,
  type SubscribeResponse,
  SubscribeResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminMethods } from "../common/admin-methods.js";
import {
  type AdminLimits,
  MAX_LISTED_PUBLISHERS,
  POLL_BATCH_BYTES,
  PREVIEW_BYTES,
} from "../common/limits.js";
import { longPoll } from "../common/long-poll.js";
import { timestampOf } from "../common/messages.js";
import type { WatcherSlots } from "../common/watcher-slots.js";
import { clientCursor } from "./topic-cursor.js";
import { subscribeToAny, topicMessage } from "./topic-messages.js";

/** Reads the topics of one peer. */
export function topicMethods(peer: Peer, slots: WatcherSlots, limits: AdminLimits) {
  async function* responses(
    events: Subscription<unknown>,
    { omitCursors, pattern, announceReady }: SubscribeRequest,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInitShape<typeof SubscribeResponseSchema>> {
    if (announceReady) {
      const { unsupported } = await events.ready({ signal });
      yield { event: { case: "ready", value: { unsupported: [...unsupported] } } };
    }
    for await (const event of events) {
      const cursor = omitCursors ? "" : clientCursor(event.cursor, limits);
      yield { ...topicMessage(event, pattern), cursor };
    }
  }

  async function batch(request: PollMessagesRequest, over: AbortSignal) {
    const subscription = subscribeToAny(peer, request) as TopicSubscription;
    over.addEventListener("abort", () => subscription.end());
    const events: SubscribeResponse[] = [];
    for (let bytes = 0; bytes < POLL_BATCH_BYTES;) {
      const next = await subscription.next();
      // End the subscription after the first event, so that the poll does not wait for more. The loop can still read
      // the events that are already queued.
      subscription.end();
      if (next.done === true) break;
      const event = create(SubscribeResponseSchema, topicMessage(next.value, request.pattern));
      events.push(event);
      bytes += toBinary(SubscribeResponseSchema, event).length;
    }
    const cursor = clientCursor(subscription.cursor, limits);
    return { events, cursor };
  }

  return {
    subscribe(request, { signal }) {
      // Subscribe now, not on the first read, so that no message is missed in between.
      const events = subscribeToAny(peer, request, signal);
      return slots.hold(signal, responses(events, request, signal));
    },

    /**
     * Answers a long poll for topic messages. The agent keeps no state between polls: messages published between two
     * polls are found through the client's cursor and the topic's retained messages.
     */
    pollMessages(request, { signal }) {
      return slots.during(() =>
        longPoll(request.wait, limits, signal, (over) => batch(request, over)),
      );
    },

    listTopics() {
      return { topics: [...peer.topicStats()] };
    },

    getTopic({ topic }) {
      const { publishers, latest } = peer.topic(topic).inspect();
      return {
        publishers: publishers.slice(0, MAX_LISTED_PUBLISHERS),
        latest: latest.map(previewOf),
      };
    },
  } satisfies Partial<AdminMethods>;
}

function previewOf({ from, id, ageMs, data }: RetainedMessage) {
  const publishedAt = timestampOf(Math.max(0, Date.now() - ageMs));
  return {
    from,
    id,
    publishedAt,
    sizeBytes: data.length,
    text: textStart(data),
    truncated: data.length > PREVIEW_BYTES,
  };
}

function textStart(data: Uint8Array): string {
  try {
    // With `stream`, a character that is split by the truncation does not cause an error.
    const decoder = new TextDecoder("utf-8", { fatal: true });
    return decoder.decode(data.subarray(0, PREVIEW_BYTES), { stream: true });
  } catch {
    return "";
  }
}
