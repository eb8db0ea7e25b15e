// The methods of the admin service that read topics: the stream, the long poll and the figures.

import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type {
  Peer,
  RetainedMessage,
  Subscription,
  TopicSubscription,
} from "gossip/internal/peer.js";
import {
  type GetTopicRequest,
  GetTopicResponseSchema,
  ListTopicsResponseSchema,
  type PollMessagesRequest,
  PollMessagesResponseSchema,
  type SubscribeRequest,
  type SubscribeResponse,
  SubscribeResponseSchema,
} from "../gen/gossip/admin/v1/admin_pb.js";
import {
  type AdminLimits,
  MAX_LISTED_PUBLISHERS,
  POLL_BATCH_BYTES,
  PREVIEW_BYTES,
} from "./limits.js";
import { longPoll } from "./long-poll.js";
import { timestampOf } from "./messages.js";
import { clientCursor } from "./topic-cursor.js";
import { subscribeToAny, topicMessage } from "./topic-messages.js";
import type { WatcherSlots } from "./watcher-slots.js";

/** Reads the topics of one peer. */
export class TopicReads {
  readonly #peer: Peer;
  readonly #slots: WatcherSlots;
  readonly #limits: AdminLimits;

  constructor(peer: Peer, slots: WatcherSlots, limits: AdminLimits) {
    this.#peer = peer;
    this.#slots = slots;
    this.#limits = limits;
  }

  subscribe(request: SubscribeRequest, signal: AbortSignal) {
    // Subscribe now, not on the first read, so that no message is missed in between.
    const events = subscribeToAny(this.#peer, request, signal);
    return this.#slots.hold(signal, this.#responses(events, request, signal));
  }

  /** The agent keeps nothing between two polls: the cursor and the retained messages bridge the time. */
  poll(request: PollMessagesRequest, signal: AbortSignal) {
    return this.#slots.during(() =>
      longPoll(request.wait, this.#limits, signal, (over) => this.#batch(request, over)),
    );
  }

  list() {
    return create(ListTopicsResponseSchema, { topics: [...this.#peer.topicStats()] });
  }

  get({ topic }: GetTopicRequest) {
    const { publishers, latest } = this.#peer.topic(topic).inspect();
    return create(GetTopicResponseSchema, {
      publishers: publishers.slice(0, MAX_LISTED_PUBLISHERS),
      latest: latest.map(previewOf),
    });
  }

  async *#responses(
    events: Subscription<unknown>,
    { omitCursors, pattern, announceReady }: SubscribeRequest,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInitShape<typeof SubscribeResponseSchema>> {
    if (announceReady) {
      const { unsupported } = await events.ready({ signal });
      yield { event: { case: "ready", value: { unsupported: [...unsupported] } } };
    }
    for await (const event of events) {
      const cursor = omitCursors ? "" : clientCursor(event.cursor, this.#limits);
      yield { ...topicMessage(event, pattern), cursor };
    }
  }

  async #batch(request: PollMessagesRequest, over: AbortSignal) {
    const subscription = subscribeToAny(this.#peer, request) as TopicSubscription;
    over.addEventListener("abort", () => subscription.end());
    const events: SubscribeResponse[] = [];
    for (let bytes = 0; bytes < POLL_BATCH_BYTES; ) {
      const next = await subscription.next();
      // Only the first event is worth waiting for. The queued ones stay readable.
      subscription.end();
      if (next.done === true) break;
      const event = create(SubscribeResponseSchema, topicMessage(next.value, request.pattern));
      events.push(event);
      bytes += toBinary(SubscribeResponseSchema, event).length;
    }
    const cursor = clientCursor(subscription.cursor, this.#limits);
    return create(PollMessagesResponseSchema, { events, cursor });
  }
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
    // With `stream`, a character that the cut splits is no error.
    const decoder = new TextDecoder("utf-8", { fatal: true });
    return decoder.decode(data.subarray(0, PREVIEW_BYTES), { stream: true });
  } catch {
    return "";
  }
}
