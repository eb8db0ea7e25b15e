// Decodes and validates topic frames, as proto/gossip/v1/gossip.proto defines them. The code that receives a decoded
// frame assumes that it is well-formed.

import { type AddressLimits, addressRejection } from "../base/core/members/address-limits.js";
import { MAX_TOPIC_BYTES } from "../base/core/payload.js";
import type { RejectionCounter, RejectionReason } from "../base/core/rejection.js";
import type { ByteReader } from "../base/protobuf/byte-reader.js";
import { NativeFields } from "../base/protobuf/native-fields.js";
import { isTooLong } from "../base/protobuf/utf8.js";
import type { FrameCodec } from "../mesh/message-codec.js";
import { checkedEntries } from "./core/model/message-batch.js";
import type {
  DirectRun,
  LogId,
  SentBatch,
  TopicFrame,
  TopicHead,
  TopicRun,
} from "./core/model/topic-frames.js";
import * as tags from "./topic-tags.js";
import { writeTopicFrame } from "./topic-writer.js";

/**
 * The maximum number of message logs that are read from one frame. A log holds one publisher's messages on one topic.
 */
const MAX_LOGS = 1_024;
/** Received ages are capped at this value, so that a relay can add its own delay and still encode the sum. */
const MAX_AGE_MS = 2 ** 40;
/**
 * The maximum number of message batches that a frame may carry for one publisher and topic. If the messages are not
 * packed into batches, it limits the number of messages instead.
 */
const MAX_RUN_PARTS = 16_384;
/** The size of the cache of publisher addresses that have passed validation. */
const MAX_CHECKED_ORIGINS = 1_024;

/**
 * Decodes the part of a frame that concerns one publisher and topic (one log). Returns a rejection reason if that part
 * is malformed.
 */
type ReadLog<About> = (id: LogId, fields: NativeFields) => About | RejectionReason;

export function topicCodec(limits: AddressLimits): FrameCodec<TopicFrame> {
  const topics = new TopicFrameReader(limits);
  return {
    tags: tags.TOPIC_KIND,
    write: writeTopicFrame,
    read: (reader, end, rejections, type) => topics.read(type, reader, end, rejections),
  };
}

/** Decodes topic frames, and validates their addresses against the given limits. */
class TopicFrameReader {
  readonly #limits: AddressLimits;
  readonly #checkedOrigins = new Set<string>();

  constructor(limits: AddressLimits) {
    this.#limits = limits;
  }

  /**
   * Decodes a frame of the given type, up to offset `end`. Malformed parts are omitted and counted in `rejections`.
   * Throws if the bytes are not valid protobuf.
   */
  read(
    type: TopicFrame["type"],
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
  ): TopicFrame {
    const fields = new NativeFields(reader, end);
    const logs = <About extends object>(read: ReadLog<About>): About[] =>
      this.#logs(fields, type !== "topic-direct", read, rejections);
    switch (type) {
      case "topics-hash":
        return { type, hash: fields.safeInteger(tags.TOPICS_HASH.hash) };
      case "topic-messages":
        return { type, runs: logs(readRun) };
      case "topic-heads": {
        const isUrgent = fields.flag(tags.TOPIC_HEADS.urgent);
        return {
          type,
          heads: logs(readHead),
          isUrgent,
          isAsking: fields.flag(tags.TOPIC_HEADS.asking),
        };
      }
      case "topic-request":
        return {
          type,
          wanted: logs((id, about) => ({ ...id, from: about.safeInteger(tags.WANTED_LOG.from) })),
        };
      case "topic-prune":
        return { type, logs: logs((id) => id) };
      case "topic-direct": {
        const { queries, isFarewell, unconfirmed } = tags.TOPIC_DIRECT;
        const farewell = fields.flag(isFarewell)
          ? { unconfirmed: readTexts(fields, unconfirmed) }
          : undefined;
        return { type, runs: logs(readDirectRun), queries: readTexts(fields, queries), farewell };
      }
      case "topic-check":
        return { type, id: fields.safeInteger(tags.TOPIC_CHECK.id), heads: logs(readHead) };
      case "topic-confirm":
        return { type, id: fields.safeInteger(tags.TOPIC_CONFIRM.id) };
      default:
        return type satisfies never;
    }
  }

  /**
   * Decodes a frame's entries. Each entry concerns one log, that is, one publisher's messages on one topic. Every frame
   * type that has entries keeps them in its first field, so the same protobuf tag works for all these types.
   */
  #logs<About extends object>(
    frame: NativeFields,
    hasOrigin: boolean,
    read: ReadLog<About>,
    rejections: RejectionCounter,
  ): About[] {
    const logs: About[] = [];
    let count = 0;
    frame.each(tags.TOPIC_MESSAGES.runs, (reader, end) => {
      if (++count > MAX_LOGS) {
        rejections.add("too-many-records", "logs of topics");
        return false;
      }
      const fields = new NativeFields(reader, end);
      const topic = fields.text(tags.LOG_ID.topic);
      const origin = fields.text(tags.LOG_ID.origin);
      const fault =
        topicFault(topic) ?? (hasOrigin || origin !== "" ? this.#originFault(origin) : undefined);
      const log =
        fault ??
        read({ topic, origin, generation: fields.safeInteger(tags.LOG_ID.generation) }, fields);
      if (typeof log === "string") rejections.add(log, `${origin} ${topic}`);
      else logs.push(log);
      return true;
    });
    return logs;
  }

  /**
   * Validates a publisher's address, and returns the rejection reason if it is invalid. Valid addresses are cached,
   * because parsing the address costs more than decoding the rest of the frame entry that contains it.
   */
  #originFault(origin: string): RejectionReason | undefined {
    if (this.#checkedOrigins.has(origin)) return undefined;
    const fault = addressRejection(origin, this.#limits);
    if (this.#checkedOrigins.size >= MAX_CHECKED_ORIGINS) this.#checkedOrigins.clear();
    if (fault === undefined) this.#checkedOrigins.add(origin);
    return fault;
  }
}

function topicFault(topic: string): RejectionReason | undefined {
  return topic === "" || isTooLong(topic, MAX_TOPIC_BYTES) ? "topic-malformed" : undefined;
}

function readRun(
  { topic, origin, generation }: LogId,
  fields: NativeFields,
): TopicRun | RejectionReason {
  const first = Math.max(1, fields.safeInteger(tags.TOPIC_RUN.first));
  const base = Math.max(1, fields.safeInteger(tags.TOPIC_RUN.base));
  const batches = readBatches(fields, tags.TOPIC_RUN.batches);
  if (batches.length > MAX_RUN_PARTS) return "too-many-records";
  if (base > first || !endsSafely(first, batches)) return "sequence-out-of-range";
  const retention = {
    messages: fields.safeInteger(tags.TOPIC_RUN.retainedMessages),
    bytes: fields.safeInteger(tags.TOPIC_RUN.retainedBytes),
    forMs: fields.safeInteger(tags.TOPIC_RUN.retainedMs),
  };
  const [lostAgeMs, bornAgeMs] = [
    ageOf(fields, tags.TOPIC_RUN.lostAgeMs),
    ageOf(fields, tags.TOPIC_RUN.bornAgeMs),
  ];
  const isSpare = fields.flag(tags.TOPIC_RUN.spare);
  return {
    topic,
    origin,
    generation,
    base,
    lostAgeMs,
    bornAgeMs,
    retention,
    first,
    batches,
    isSpare,
  };
}

function readDirectRun(
  { topic, origin, generation }: LogId,
  fields: NativeFields,
): DirectRun | RejectionReason {
  const first = fields.safeInteger(tags.DIRECT_RUN.first);
  const missed = fields.safeInteger(tags.DIRECT_RUN.missed);
  const batches = readBatches(fields, tags.DIRECT_RUN.batch);
  if (missed >= first || !endsSafely(first, batches)) return "sequence-out-of-range";
  return {
    topic,
    generation,
    first,
    missed,
    lostAgeMs: ageOf(fields, tags.DIRECT_RUN.lostAgeMs),
    batch: batches.at(-1),
    isContinued: fields.flag(tags.DIRECT_RUN.isContinued) || undefined,
    bornAgeMs: ageOf(fields, tags.DIRECT_RUN.bornAgeMs) || undefined,
    origin: batches.length === 0 && origin !== "" ? origin : undefined,
  };
}

function readTexts(fields: NativeFields, tag: number): string[] {
  const texts: string[] = [];
  fields.each(tag, (reader, end) => texts.push(reader.text(end - reader.position)) < MAX_LOGS);
  return texts;
}

/**
 * Decodes the message batches that a frame carries for one log (one publisher's messages on one topic). The batches are
 * views of the frame's bytes, so code that retains a batch copies it later.
 */
function readBatches(run: NativeFields, tag: number): SentBatch[] {
  const batches: SentBatch[] = [];
  run.each(tag, (reader, end) => {
    const fields = new NativeFields(reader, end);
    const entries = checkedEntries(
      fields.view(tags.TOPIC_BATCH.entries),
      fields.safeInteger(tags.TOPIC_BATCH.clock),
    );
    return batches.push({ entries, ageMs: ageOf(fields, tags.TOPIC_BATCH.ageMs) }) <= MAX_RUN_PARTS;
  });
  return batches;
}

function endsSafely(first: number, batches: readonly SentBatch[]): boolean {
  return Number.isSafeInteger(batches.reduce((end, { entries }) => end + entries.count, first));
}

function readHead(
  { topic, origin, generation }: LogId,
  fields: NativeFields,
): TopicHead | RejectionReason {
  const base = Math.max(1, fields.safeInteger(tags.TOPIC_HEAD.base));
  const head = fields.safeInteger(tags.TOPIC_HEAD.head);
  // Reject an announcement whose lowest available sequence number (`base`) lies beyond the log's end (`head`).
  // Otherwise all messages below `base` would be treated as lost.
  if (base > head + 1) return "sequence-out-of-range";
  const lostAgeMs = ageOf(fields, tags.TOPIC_HEAD.lostAgeMs);
  return {
    topic,
    origin,
    generation,
    base,
    lostAgeMs,
    bornAgeMs: ageOf(fields, tags.TOPIC_HEAD.bornAgeMs),
    head,
  };
}

function ageOf(fields: NativeFields, tag: number): number {
  return Math.min(fields.safeInteger(tag), MAX_AGE_MS);
}
