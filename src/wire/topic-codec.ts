// What is said about topics to bytes and back, as proto/gossip/v1/gossip.proto has it, and the check of it:
// behind this file it is trusted to be well-formed.

import { MAX_PAYLOAD_BYTES } from "../core/base/limits.js";
import type { RejectionCounter, RejectionReason } from "../core/base/rejection.js";
import type {
  LogId,
  SentMessage,
  TopicFrame,
  TopicHead,
  TopicHeads,
  TopicRun,
} from "../core/messages/topic-frames.js";
import type { ByteReader } from "./byte-reader.js";
import type { ByteWriter } from "./byte-writer.js";
import { type AddressLimits, addressRejection } from "./legacy-dialect.js";
import { ENCODINGS } from "./message-tags.js";
import {
  LOG_ID,
  TOPIC_HEAD,
  TOPIC_HEADS,
  TOPIC_MESSAGE,
  TOPIC_MESSAGES,
  TOPIC_PRUNE,
  TOPIC_REQUEST,
  TOPIC_RUN,
  TOPICS_HASH,
  WANTED_LOG,
} from "./topic-tags.js";
import { utf8Length } from "./utf8.js";

/** Bytes of the name of a topic in UTF-8. */
export const MAX_TOPIC_BYTES = 256;
/** Logs of which one frame tells. */
const MAX_LOGS = 1_024;
/**
 * Nothing is older. Ages grow by each peer on their way: what one cannot write, the next would not read, and all
 * that came with it would be lost.
 */
const MAX_AGE_MS = 2 ** 40;
/** Messages of one run. */
const MAX_RUN_MESSAGES = 16_384;
const NOTHING = new Uint8Array(0);

// To bytes.

/** Writes the fields of a frame. */
export function writeTopicFrame(writer: ByteWriter, frame: TopicFrame): void {
  switch (frame.type) {
    case "topic-messages":
      for (const run of frame.runs) writeRun(writer, run);
      break;
    case "topic-heads":
      writeHeads(writer, frame);
      break;
    case "topics-hash":
      writer.number(TOPICS_HASH.hash, frame.hash);
      break;
    case "topic-request":
      for (const wanted of frame.wanted) {
        const start = writeLog(writer, TOPIC_REQUEST.wanted, wanted);
        writer.number(WANTED_LOG.from, wanted.from);
        writer.close(start);
      }
      break;
    case "topic-prune":
      for (const log of frame.logs) writer.close(writeLog(writer, TOPIC_PRUNE.logs, log));
      break;
    default:
      frame satisfies never;
  }
}

function writeLog(writer: ByteWriter, tag: number, { topic, origin, generation }: LogId): number {
  const start = writer.open(tag);
  writer.text(LOG_ID.topic, topic);
  writer.text(LOG_ID.origin, origin);
  writer.number(LOG_ID.generation, generation);
  return start;
}

function writeRun(writer: ByteWriter, run: TopicRun): void {
  const start = writeLog(writer, TOPIC_MESSAGES.runs, run);
  writer.number(TOPIC_RUN.first, run.first);
  writer.number(TOPIC_RUN.base, run.base);
  writer.number(TOPIC_RUN.lostAgeMs, Math.floor(run.lostAgeMs));
  writer.number(TOPIC_RUN.bornAgeMs, Math.floor(run.bornAgeMs));
  writer.number(TOPIC_RUN.retainedMessages, run.retention.messages);
  writer.number(TOPIC_RUN.retainedBytes, run.retention.bytes);
  writer.number(TOPIC_RUN.retainedMs, run.retention.forMs);
  writer.flag(TOPIC_RUN.spare, run.isSpare);
  for (const { clock, ageMs, encoding, payload } of run.messages) {
    const messageStart = writer.open(TOPIC_RUN.messages);
    writer.number(TOPIC_MESSAGE.clock, clock);
    writer.number(TOPIC_MESSAGE.ageMs, Math.floor(ageMs));
    writer.number(TOPIC_MESSAGE.encoding, ENCODINGS.indexOf(encoding));
    if (payload.length > 0) writer.bytes(TOPIC_MESSAGE.data, payload);
    writer.close(messageStart);
  }
  writer.close(start);
}

function writeHeads(writer: ByteWriter, { heads, isUrgent, isAsking }: TopicHeads): void {
  for (const head of heads) {
    const start = writeLog(writer, TOPIC_HEADS.heads, head);
    writer.number(TOPIC_HEAD.head, head.head);
    writer.number(TOPIC_HEAD.base, head.base);
    writer.number(TOPIC_HEAD.lostAgeMs, Math.floor(head.lostAgeMs));
    writer.number(TOPIC_HEAD.bornAgeMs, Math.floor(head.bornAgeMs));
    writer.close(start);
  }
  writer.flag(TOPIC_HEADS.urgent, isUrgent);
  writer.flag(TOPIC_HEADS.asking, isAsking);
}

// From bytes.

/** The numbers and texts of a small message by their tags, and the places of the messages in it. */
class Fields {
  readonly #numbers = new Map<number, number>();
  readonly #texts = new Map<number, string>();
  /** Begin and end, one after another. */
  readonly parts: number[] = [];

  constructor(reader: ByteReader, end: number, texts: readonly number[], parts: number) {
    while (reader.position < end) {
      const tag = reader.number();
      if ((tag & 7) === 0) this.#numbers.set(tag, wholeNumber(reader));
      else if (texts.includes(tag)) this.#texts.set(tag, reader.text(reader.size()));
      else if (tag === parts) {
        const size = reader.size();
        this.parts.push(reader.position, reader.position + size);
        reader.position += size;
      } else reader.skip(tag);
    }
    reader.expectEnd(end);
  }

  number(tag: number): number {
    return this.#numbers.get(tag) ?? 0;
  }

  text(tag: number): string {
    return this.#texts.get(tag) ?? "";
  }
}

const LOG_TEXTS: readonly number[] = [LOG_ID.topic, LOG_ID.origin];
const NO_PARTS = 0;

/** Reads what is said about topics by one set of limits. */
export class TopicFrameReader {
  readonly #limits: AddressLimits;

  constructor(limits: AddressLimits) {
    this.#limits = limits;
  }

  /**
   * A frame of that kind from where the reader is up to `end`. What is malformed in it is left out and added to
   * `rejections`. An exception when it is no protobuf.
   */
  read(
    type: TopicFrame["type"],
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
  ): TopicFrame {
    switch (type) {
      case "topics-hash":
        return { type, hash: new Fields(reader, end, [], NO_PARTS).number(TOPICS_HASH.hash) };
      case "topic-messages":
        return { type, runs: this.#logs(reader, end, rejections, this.#readRun).logs };
      case "topic-heads": {
        const { fields, logs } = this.#logs(reader, end, rejections, readHead);
        const isUrgent = fields.number(TOPIC_HEADS.urgent) !== 0;
        return { type, heads: logs, isUrgent, isAsking: fields.number(TOPIC_HEADS.asking) !== 0 };
      }
      case "topic-request":
        return { type, wanted: this.#logs(reader, end, rejections, readWanted).logs };
      case "topic-prune":
        return { type, logs: this.#logs(reader, end, rejections, (id) => id).logs };
      default:
        return type satisfies never;
    }
  }

  /** What is said of each log: all kinds have it in their first field. */
  #logs<About>(
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
    read: (
      id: LogId,
      fields: Fields,
      reader: ByteReader,
      rejections: RejectionCounter,
    ) => About | undefined,
  ): { readonly fields: Fields; readonly logs: readonly About[] } {
    const fields = new Fields(reader, end, [], TOPIC_MESSAGES.runs);
    const logs: About[] = [];
    for (let index = 0; index < fields.parts.length; index += 2) {
      if (index >= 2 * MAX_LOGS) {
        rejections.add("too-many-records", "logs of topics");
        break;
      }
      reader.position = fields.parts[index] ?? 0;
      const about = new Fields(reader, fields.parts[index + 1] ?? 0, LOG_TEXTS, TOPIC_RUN.messages);
      const id = {
        topic: about.text(LOG_ID.topic),
        origin: about.text(LOG_ID.origin),
        generation: about.number(LOG_ID.generation),
      };
      const fault = this.#faultOf(id);
      if (fault !== undefined) rejections.add(fault, `${id.origin} ${id.topic}`);
      const log = fault === undefined ? read(id, about, reader, rejections) : undefined;
      if (log !== undefined) logs.push(log);
    }
    return { fields, logs };
  }

  #faultOf({ topic, origin }: LogId): RejectionReason | undefined {
    if (topic === "" || utf8Length(topic) > MAX_TOPIC_BYTES) return "topic-malformed";
    return addressRejection(origin, this.#limits);
  }

  readonly #readRun = (
    { topic, origin, generation }: LogId,
    fields: Fields,
    reader: ByteReader,
    rejections: RejectionCounter,
  ): TopicRun | undefined => {
    const first = Math.max(1, fields.number(TOPIC_RUN.first));
    const messages = this.#readMessages(fields.parts, reader);
    const fault = typeof messages === "string" ? messages : undefined;
    const { base, lostAgeMs, bornAgeMs } = baseOf(fields);
    const isInOrder = base <= first && Number.isSafeInteger(first + messages.length);
    if (typeof messages === "string" || !isInOrder) {
      rejections.add(fault ?? "sequence-out-of-range", `${origin} ${topic}`);
      return undefined;
    }
    const retention = {
      messages: fields.number(TOPIC_RUN.retainedMessages),
      bytes: fields.number(TOPIC_RUN.retainedBytes),
      forMs: fields.number(TOPIC_RUN.retainedMs),
    };
    const isSpare = fields.number(TOPIC_RUN.spare) !== 0;
    return {
      topic,
      origin,
      generation,
      base,
      lostAgeMs,
      bornAgeMs,
      retention,
      first,
      messages,
      isSpare,
    };
  };

  #readMessages(parts: readonly number[], reader: ByteReader): SentMessage[] | RejectionReason {
    if (parts.length > 2 * MAX_RUN_MESSAGES) return "too-many-records";
    const messages: SentMessage[] = [];
    for (let index = 0; index < parts.length; index += 2) {
      reader.position = parts[index] ?? 0;
      const message = readMessage(reader, parts[index + 1] ?? 0);
      // Not what may be published here: peers with other limits would never get on.
      if (message.payload.length > MAX_PAYLOAD_BYTES) return "payload-too-long";
      messages.push(message);
    }
    return messages;
  }
}

/** By hand, since there are so many. The payload is a view: most are duplicates, and the log copies the others. */
function readMessage(reader: ByteReader, end: number): SentMessage {
  let clock = 0;
  let ageMs = 0;
  let encoding = 0;
  let payload: Uint8Array = NOTHING;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === TOPIC_MESSAGE.clock) clock = wholeNumber(reader);
    else if (tag === TOPIC_MESSAGE.ageMs) ageMs = Math.min(wholeNumber(reader), MAX_AGE_MS);
    else if (tag === TOPIC_MESSAGE.encoding) encoding = reader.number();
    else if (tag === TOPIC_MESSAGE.data) payload = reader.view(reader.size());
    else reader.skip(tag);
  }
  reader.expectEnd(end);
  return { clock, ageMs, encoding: ENCODINGS[encoding] ?? "bytes", payload };
}

function readHead(
  { topic, origin, generation }: LogId,
  fields: Fields,
  _reader: ByteReader,
  rejections: RejectionCounter,
): TopicHead | undefined {
  const { base, lostAgeMs, bornAgeMs } = baseOf(fields);
  const head = fields.number(TOPIC_HEAD.head);
  if (base <= head + 1) return { topic, origin, generation, base, lostAgeMs, bornAgeMs, head };
  // All up to there would be taken for lost.
  rejections.add("sequence-out-of-range", `${origin} ${topic}`);
  return undefined;
}

function readWanted(id: LogId, fields: Fields): LogId & { readonly from: number } {
  return { ...id, from: fields.number(WANTED_LOG.from) };
}

function baseOf(fields: Fields): Pick<TopicRun, "base" | "lostAgeMs" | "bornAgeMs"> {
  return {
    base: Math.max(1, fields.number(TOPIC_RUN.base)),
    lostAgeMs: Math.min(fields.number(TOPIC_RUN.lostAgeMs), MAX_AGE_MS),
    bornAgeMs: Math.min(fields.number(TOPIC_RUN.bornAgeMs), MAX_AGE_MS),
  };
}

function wholeNumber(reader: ByteReader): number {
  const value = reader.number();
  if (!Number.isSafeInteger(value)) throw new Error("A number is above 2^53.");
  return value;
}
