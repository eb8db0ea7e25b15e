// Encodes the frames of topics, as proto/gossip/v1/gossip.proto defines them.

import { ENCODINGS } from "../base/core/payload.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import { BatchReader } from "./core/message-batch.js";
import type {
  DirectRun,
  LogId,
  SentBatch,
  TopicFrame,
  TopicHead,
  TopicRun,
} from "./core/topic-frames.js";
import {
  DIRECT_RUN,
  LOG_ID,
  TOPIC_BATCH,
  TOPIC_CHECK,
  TOPIC_CONFIRM,
  TOPIC_DIRECT,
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

/** Writes the fields of a frame. */
export function writeTopicFrame(writer: ByteWriter, frame: TopicFrame): void {
  switch (frame.type) {
    case "topic-messages":
      for (const run of frame.runs) writeRun(writer, run);
      break;
    case "topic-heads":
      for (const head of frame.heads) writeHead(writer, TOPIC_HEADS.heads, head);
      writer.flag(TOPIC_HEADS.urgent, frame.isUrgent);
      writer.flag(TOPIC_HEADS.asking, frame.isAsking);
      break;
    case "topics-hash":
      writer.number(TOPICS_HASH.hash, frame.hash);
      break;
    case "topic-request":
      for (const wanted of frame.wanted) {
        const start = openLog(writer, TOPIC_REQUEST.wanted, wanted);
        writer.number(WANTED_LOG.from, wanted.from);
        writer.close(start);
      }
      break;
    case "topic-prune":
      for (const log of frame.logs) writer.close(openLog(writer, TOPIC_PRUNE.logs, log));
      break;
    case "topic-direct":
      for (const run of frame.runs) writeDirectRun(writer, run);
      for (const topic of frame.queries) writer.text(TOPIC_DIRECT.queries, topic);
      break;
    case "topic-check":
      for (const head of frame.heads) writeHead(writer, TOPIC_CHECK.heads, head);
      writer.number(TOPIC_CHECK.id, frame.id);
      break;
    case "topic-confirm":
      writer.number(TOPIC_CONFIRM.id, frame.id);
      break;
    default:
      frame satisfies never;
  }
}

function openLog(writer: ByteWriter, tag: number, { topic, origin, generation }: LogId): number {
  const start = writer.open(tag);
  writer.text(LOG_ID.topic, topic);
  writer.text(LOG_ID.origin, origin);
  writer.number(LOG_ID.generation, generation);
  return start;
}

function writeRun(writer: ByteWriter, run: TopicRun): void {
  const start = openLog(writer, TOPIC_MESSAGES.runs, run);
  writer.number(TOPIC_RUN.first, run.first);
  writer.number(TOPIC_RUN.base, run.base);
  writer.number(TOPIC_RUN.lostAgeMs, Math.floor(run.lostAgeMs));
  writer.number(TOPIC_RUN.bornAgeMs, Math.floor(run.bornAgeMs));
  writer.number(TOPIC_RUN.retainedMessages, run.retention.messages);
  writer.number(TOPIC_RUN.retainedBytes, run.retention.bytes);
  writer.number(TOPIC_RUN.retainedMs, run.retention.forMs);
  writer.flag(TOPIC_RUN.spare, run.isSpare);
  for (const batch of run.batches) {
    if (run.isPacked) writeBatch(writer, TOPIC_RUN.batches, batch);
    else writeUnpacked(writer, batch);
  }
  writer.close(start);
}

function writeDirectRun(writer: ByteWriter, run: DirectRun): void {
  const start = writer.open(TOPIC_DIRECT.runs);
  writer.text(LOG_ID.topic, run.topic);
  writer.number(LOG_ID.generation, run.generation);
  writer.number(DIRECT_RUN.first, run.first);
  writer.number(DIRECT_RUN.missed, run.missed);
  writer.number(DIRECT_RUN.lostAgeMs, Math.floor(run.lostAgeMs));
  if (run.batch !== undefined) writeBatch(writer, DIRECT_RUN.batch, run.batch);
  writer.close(start);
}

function writeBatch(writer: ByteWriter, tag: number, { entries, ageMs }: SentBatch): void {
  const start = writer.open(tag);
  writer.number(TOPIC_BATCH.clock, entries.clock);
  writer.number(TOPIC_BATCH.ageMs, Math.floor(ageMs));
  writer.flag(TOPIC_BATCH.stripped, entries.isStripped);
  writer.bytes(TOPIC_BATCH.entries, entries.bytes);
  writer.close(start);
}

/** For release 070bc21, which has neither batches nor headers. */
function writeUnpacked(writer: ByteWriter, { entries: { bytes, clock }, ageMs }: SentBatch): void {
  const message = new BatchReader({ bytes, clock, first: 1 });
  while (message.advance()) {
    const start = writer.open(TOPIC_RUN.messages);
    writer.number(TOPIC_MESSAGE.clock, message.clock);
    writer.number(TOPIC_MESSAGE.ageMs, Math.floor(ageMs));
    writer.number(TOPIC_MESSAGE.encoding, ENCODINGS.indexOf(message.encoding));
    if (message.payloadLength > 0) writer.bytes(TOPIC_MESSAGE.data, message.payload);
    writer.close(start);
  }
}

function writeHead(writer: ByteWriter, tag: number, head: TopicHead): void {
  const start = openLog(writer, tag, head);
  writer.number(TOPIC_HEAD.head, head.head);
  writer.number(TOPIC_HEAD.base, head.base);
  writer.number(TOPIC_HEAD.lostAgeMs, Math.floor(head.lostAgeMs));
  writer.number(TOPIC_HEAD.bornAgeMs, Math.floor(head.bornAgeMs));
  writer.close(start);
}
