// Encodes the frames of topics, as proto/gossip/v1/gossip.proto defines them.

import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import type {
  DirectRun,
  LogId,
  SentBatch,
  TopicFrame,
  TopicHead,
  TopicRun,
} from "./core/model/topic-frames.js";
import * as tags from "./topic-tags.js";

/** Encodes the fields of a topic frame as protobuf into `writer`. */
export function writeTopicFrame(writer: ByteWriter, frame: TopicFrame): void {
  switch (frame.type) {
    case "topic-messages":
      for (const run of frame.runs) writeRun(writer, run);
      break;
    case "topic-heads":
      for (const head of frame.heads) writeHead(writer, tags.TOPIC_HEADS.heads, head);
      writer.flag(tags.TOPIC_HEADS.urgent, frame.isUrgent);
      writer.flag(tags.TOPIC_HEADS.asking, frame.isAsking);
      break;
    case "topics-hash":
      writer.number(tags.TOPICS_HASH.hash, frame.hash);
      break;
    case "topic-request":
      for (const wanted of frame.wanted) {
        const start = openLog(writer, tags.TOPIC_REQUEST.wanted, wanted);
        writer.number(tags.WANTED_LOG.from, wanted.from);
        writer.close(start);
      }
      break;
    case "topic-prune":
      for (const log of frame.logs) writer.close(openLog(writer, tags.TOPIC_PRUNE.logs, log));
      break;
    case "topic-direct":
      for (const run of frame.runs) writeDirectRun(writer, run);
      for (const topic of frame.queries) writer.text(tags.TOPIC_DIRECT.queries, topic);
      writer.flag(tags.TOPIC_DIRECT.isFarewell, frame.farewell !== undefined);
      for (const address of frame.farewell?.unconfirmed ?? [])
        writer.text(tags.TOPIC_DIRECT.unconfirmed, address);
      break;
    case "topic-check":
      for (const head of frame.heads) writeHead(writer, tags.TOPIC_CHECK.heads, head);
      writer.number(tags.TOPIC_CHECK.id, frame.id);
      break;
    case "topic-confirm":
      writer.number(tags.TOPIC_CONFIRM.id, frame.id);
      break;
    default:
      frame satisfies never;
  }
}

function openLog(writer: ByteWriter, tag: number, { topic, origin, generation }: LogId): number {
  const start = writer.open(tag);
  writer.text(tags.LOG_ID.topic, topic);
  writer.text(tags.LOG_ID.origin, origin);
  writer.number(tags.LOG_ID.generation, generation);
  return start;
}

function writeRun(writer: ByteWriter, run: TopicRun): void {
  const start = openLog(writer, tags.TOPIC_MESSAGES.runs, run);
  writer.number(tags.TOPIC_RUN.first, run.first);
  writer.number(tags.TOPIC_RUN.base, run.base);
  writer.number(tags.TOPIC_RUN.lostAgeMs, Math.floor(run.lostAgeMs));
  writer.number(tags.TOPIC_RUN.bornAgeMs, Math.floor(run.bornAgeMs));
  writer.number(tags.TOPIC_RUN.retainedMessages, run.retention.messages);
  writer.number(tags.TOPIC_RUN.retainedBytes, run.retention.bytes);
  writer.number(tags.TOPIC_RUN.retainedMs, run.retention.forMs);
  writer.flag(tags.TOPIC_RUN.spare, run.isSpare);
  for (const batch of run.batches) writeBatch(writer, tags.TOPIC_RUN.batches, batch);
  writer.close(start);
}

function writeDirectRun(writer: ByteWriter, run: DirectRun): void {
  const start = writer.open(tags.TOPIC_DIRECT.runs);
  writer.text(tags.LOG_ID.topic, run.topic);
  writer.text(tags.LOG_ID.origin, run.origin ?? "");
  writer.number(tags.LOG_ID.generation, run.generation);
  writer.number(tags.DIRECT_RUN.first, run.first);
  writer.number(tags.DIRECT_RUN.missed, run.missed);
  writer.number(tags.DIRECT_RUN.lostAgeMs, Math.floor(run.lostAgeMs));
  writer.number(tags.DIRECT_RUN.bornAgeMs, Math.floor(run.bornAgeMs ?? 0));
  if (run.batch !== undefined) writeBatch(writer, tags.DIRECT_RUN.batch, run.batch);
  writer.flag(tags.DIRECT_RUN.isContinued, run.isContinued === true);
  writer.close(start);
}

function writeBatch(writer: ByteWriter, tag: number, { entries, ageMs }: SentBatch): void {
  const start = writer.open(tag);
  writer.number(tags.TOPIC_BATCH.clock, entries.clock);
  writer.number(tags.TOPIC_BATCH.ageMs, Math.floor(ageMs));
  writer.bytes(tags.TOPIC_BATCH.entries, entries.bytes);
  writer.close(start);
}

function writeHead(writer: ByteWriter, tag: number, head: TopicHead): void {
  const start = openLog(writer, tag, head);
  writer.number(tags.TOPIC_HEAD.head, head.head);
  writer.number(tags.TOPIC_HEAD.base, head.base);
  writer.number(tags.TOPIC_HEAD.lostAgeMs, Math.floor(head.lostAgeMs));
  writer.number(tags.TOPIC_HEAD.bornAgeMs, Math.floor(head.bornAgeMs));
  writer.close(start);
}
