// The tags of the topic frames in proto/gossip/v1/gossip.proto; see native-tags.ts. The tests compare most of them with
// the generated code.

/** The tag of each type of topic frame. */
export const TOPIC_KIND = {
  "topic-messages": 0x42,
  "topic-heads": 0x4a,
  "topics-hash": 0x52,
  "topic-request": 0x5a,
  "topic-prune": 0x62,
  "topic-direct": 0x6a,
  "topic-check": 0x72,
  "topic-confirm": 0x7a,
} as const;

/**
 * The protobuf tags of the fields that identify a topic log. Every protobuf message about a log uses these same tags.
 */
export const LOG_ID = { topic: 0x0a, origin: 0x12, generation: 0x18 } as const;
export const TOPIC_MESSAGES = { runs: 0x0a } as const;
export const TOPIC_RUN = {
  first: 0x20,
  base: 0x28,
  lostAgeMs: 0x30,
  bornAgeMs: 0x38,
  retainedMessages: 0x40,
  retainedBytes: 0x48,
  retainedMs: 0x50,
  spare: 0x58,
  batches: 0x6a,
} as const;
export const TOPIC_BATCH = { clock: 0x08, ageMs: 0x10, entries: 0x22 } as const;
export const TOPIC_HEADS = { heads: 0x0a, urgent: 0x10, asking: 0x18 } as const;
/**
 * The protobuf tags of `TopicHead`, which announces how many messages of a topic log the sender has. The field `base`
 * uses the same tag here as in `TOPIC_RUN`.
 */
export const TOPIC_HEAD = { head: 0x20, base: 0x28, lostAgeMs: 0x30, bornAgeMs: 0x38 } as const;
export const TOPICS_HASH = { hash: 0x08 } as const;
export const TOPIC_REQUEST = { wanted: 0x0a } as const;
export const WANTED_LOG = { from: 0x20 } as const;
export const TOPIC_PRUNE = { logs: 0x0a } as const;
export const TOPIC_DIRECT = {
  runs: 0x0a,
  queries: 0x12,
  isFarewell: 0x18,
  unconfirmed: 0x22,
} as const;
/**
 * The protobuf tags of `DirectRun`, which carries messages without retention. Its topic, origin and generation use the
 * tags in `LOG_ID`.
 */
export const DIRECT_RUN = {
  first: 0x20,
  missed: 0x28,
  lostAgeMs: 0x30,
  bornAgeMs: 0x38,
  batch: 0x6a,
  isContinued: 0x70,
} as const;
export const TOPIC_CHECK = { heads: 0x0a, id: 0x10 } as const;
export const TOPIC_CONFIRM = { id: 0x08 } as const;
