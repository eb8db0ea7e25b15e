// The hand-written topic codec must agree with the generated one, in both directions.

import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MessageSchema } from "../../test/gen/gossip/v1/gossip_pb.js";
import { runOf } from "../../test/support/lone-messages-core.js";
import { encodeMessage, wholeCodec } from "../../test/support/mesh-core.js";
import { MAX_PAYLOAD_BYTES } from "../base/core/limits.js";
import { MAX_TOPIC_BYTES } from "../base/core/payload.js";
import { RejectionCounter } from "../base/core/rejection.js";
import { BatchWriter } from "./core/model/message-batch.js";
import type { LogId, SentBatch, TopicFrame, TopicHead } from "./core/model/topic-frames.js";

type TheirKind = NonNullable<MessageInitShape<typeof MessageSchema>["kind"]>;

const ENCODINGS = ["none", "bytes", "json"] as const;
const of = <Type extends string>(type: Type) => fc.constant(type);
const whole = fc.oneof(fc.nat(), fc.constant(Number.MAX_SAFE_INTEGER));
const logId = {
  topic: fc.constantFrom("prices", "ä", "t".repeat(MAX_TOPIC_BYTES)),
  origin: fc.constantFrom("10.0.0.1:7946", "[::1]:1"),
  generation: whole,
};
const age = fc.oneof(fc.nat(), fc.constant(2 ** 40));
const base = { base: fc.integer({ min: 1, max: 1_000 }), lostAgeMs: age, bornAgeMs: age };
const message = fc.record({
  encoding: fc.constantFrom(...ENCODINGS),
  payload: fc.uint8Array({ maxLength: 3_000 }),
  headers: fc.option(fc.uint8Array(), { nil: undefined }),
});
const batch = fc
  .tuple(fc.array(message, { minLength: 1, maxLength: 4 }), fc.nat(), age)
  .map(([messages, clock, ageMs]): SentBatch => {
    const writer = new BatchWriter();
    for (const [index, each] of messages.entries()) writer.add(each, clock + 100 * index);
    return { entries: writer.take(), ageMs };
  });
const heads = fc.array(fc.record({ ...logId, ...base, head: fc.integer({ min: 999 }) }));
const directRun = fc.record({
  topic: logId.topic,
  generation: whole,
  first: fc.integer({ min: 1_000 }),
  missed: fc.nat(999),
  lostAgeMs: age,
  batch: fc.option(batch, { nil: undefined }),
});
const frames: fc.Arbitrary<TopicFrame> = fc.oneof(
  fc.record({ type: of("topic-confirm"), id: whole }),
  fc.record({ type: of("topic-check"), id: whole, heads }),
  fc.record({
    type: of("topic-direct"),
    runs: fc.array(directRun),
    queries: fc.array(logId.topic),
  }),
  fc.record({ type: of("topics-hash"), hash: fc.nat() }),
  fc.record({ type: of("topic-prune"), logs: fc.array(fc.record(logId)) }),
  fc.record({
    type: of("topic-request"),
    wanted: fc.array(fc.record({ ...logId, from: whole })),
  }),
  fc.record({
    type: of("topic-heads"),
    heads,
    isUrgent: fc.boolean(),
    isAsking: fc.boolean(),
  }),
  fc.record({
    type: of("topic-messages"),
    runs: fc.array(
      fc.record({
        ...logId,
        ...base,
        retention: fc.record({ messages: whole, bytes: whole, forMs: whole }),
        first: fc.integer({ min: 1_000 }),
        batches: fc.array(batch, { minLength: 1, maxLength: 4 }),
        isSpare: fc.boolean(),
      }),
      { maxLength: 4 },
    ),
  }),
);

function theirId({ topic, origin, generation }: LogId) {
  return { topic, origin, generation: BigInt(generation) };
}

function theirBase(of: { base: number; lostAgeMs: number; bornAgeMs: number }) {
  const { base: lowest, lostAgeMs, bornAgeMs } = of;
  return {
    base: BigInt(lowest),
    lostAgeMs: BigInt(lostAgeMs),
    bornAgeMs: BigInt(bornAgeMs),
  };
}

function theirHead(one: TopicHead) {
  return { ...theirId(one), ...theirBase(one), head: BigInt(one.head) };
}

function theirBatch({ entries: { clock, bytes }, ageMs }: SentBatch) {
  return { clock: BigInt(clock), ageMs: BigInt(ageMs), entries: bytes };
}

function theirKind(frame: TopicFrame): TheirKind {
  switch (frame.type) {
    case "topic-confirm":
      return { case: "topicConfirm", value: { id: BigInt(frame.id) } };
    case "topic-check":
      return {
        case: "topicCheck",
        value: { id: BigInt(frame.id), heads: frame.heads.map(theirHead) },
      };
    case "topic-direct": {
      const runs = frame.runs.map((run) => ({
        topic: run.topic,
        generation: BigInt(run.generation),
        first: BigInt(run.first),
        missed: BigInt(run.missed),
        lostAgeMs: BigInt(run.lostAgeMs),
        ...(run.batch === undefined ? {} : { batch: theirBatch(run.batch) }),
      }));
      return { case: "topicDirect", value: { runs, queries: [...frame.queries] } };
    }
    case "topics-hash":
      return { case: "topicsHash", value: { hash: frame.hash } };
    case "topic-prune":
      return { case: "topicPrune", value: { logs: frame.logs.map(theirId) } };
    case "topic-request": {
      const wanted = frame.wanted.map((one) => ({ ...theirId(one), from: BigInt(one.from) }));
      return { case: "topicRequest", value: { wanted } };
    }
    case "topic-heads": {
      const { isUrgent: urgent, isAsking: asking } = frame;
      return { case: "topicHeads", value: { heads: frame.heads.map(theirHead), urgent, asking } };
    }
    case "topic-messages": {
      const runs = frame.runs.map((run) => ({
        ...theirId(run),
        ...theirBase(run),
        first: BigInt(run.first),
        retainedMessages: BigInt(run.retention.messages),
        retainedBytes: BigInt(run.retention.bytes),
        retainedMs: BigInt(run.retention.forMs),
        spare: run.isSpare,
        batches: run.batches.map(theirBatch),
      }));
      return { case: "topicMessages", value: { runs } };
    }
    default:
      return frame satisfies never;
  }
}

it("the hand-written topic codec and the generated protobuf code decode each other's topic frames", async () => {
  await fc.assert(
    fc.property(frames, (frame) => {
      const bytes = new Uint8Array(encodeMessage(frame));
      const theirs = create(MessageSchema, { kind: theirKind(frame) });
      expect(fromBinary(MessageSchema, bytes)).toEqual(theirs);
      const rejections = new RejectionCounter();
      expect(wholeCodec().decode(toBinary(MessageSchema, theirs), rejections)).toEqual(frame);
      expect(rejections.take()).toEqual([]);
    }),
  );
});

/**
 * Encodes and decodes a frame with one topic message, using these fields. Returns the reason for which the decoder
 * rejects the message, or undefined if it accepts the message.
 */
function rejectionOf(run: {
  readonly topic?: string;
  readonly origin?: string;
  readonly first?: number;
  readonly base?: number;
  readonly payload?: Uint8Array;
}) {
  const { topic = "t", origin = "10.0.0.1:7946", payload = Uint8Array.of(1) } = run;
  const { first = 1, base: lowest = 1 } = run;
  const rejections = new RejectionCounter();
  const frame = wholeCodec().decode(
    encodeMessage({
      type: "topic-messages",
      runs: [
        runOf({
          topic,
          origin,
          first,
          base: lowest,
          messages: [{ clock: 1, ageMs: 0, encoding: "bytes", payload }],
        }),
      ],
    }),
    rejections,
  );
  const [rejection] = rejections.take();
  expect(frame).toMatchObject({ runs: { length: rejection === undefined ? 1 : 0 } });
  return rejection?.reason;
}

it("the topic codec drops messages with an invalid topic, publisher address or sequence number, and reports the matching rejection reason", () => {
  expect(rejectionOf({})).toBe(undefined);
  expect(rejectionOf({ topic: "" })).toBe("topic-malformed");
  expect(rejectionOf({ topic: "t".repeat(MAX_TOPIC_BYTES) })).toBe(undefined);
  expect(rejectionOf({ topic: "t".repeat(MAX_TOPIC_BYTES + 1) })).toBe("topic-malformed");
  expect(rejectionOf({ origin: "nowhere" })).toBe("address-malformed");
  expect(rejectionOf({ first: Number.MAX_SAFE_INTEGER })).toBe("sequence-out-of-range");
  expect(rejectionOf({ first: 7, base: 7 })).toBe(undefined);
  expect(rejectionOf({ first: 7, base: 8 })).toBe("sequence-out-of-range");
  expect(rejectionOf({ payload: new Uint8Array(MAX_PAYLOAD_BYTES) })).toBe(undefined);
});

it("the topic codec rejects a log announcement whose lowest available sequence number is more than one above its highest", () => {
  const rejections = new RejectionCounter();
  const head = { topic: "t", origin: "10.0.0.1:7946", generation: 1, lostAgeMs: 0, bornAgeMs: 0 };
  const heads = [8, 9].map((lowest) => ({ ...head, head: 7, base: lowest }));
  const frame = { type: "topic-heads", heads, isUrgent: false, isAsking: false } as const;
  expect(wholeCodec().decode(encodeMessage(frame), rejections)).toMatchObject({
    heads: [{ base: 8 }],
  });
  expect(rejections.take()).toMatchObject([{ reason: "sequence-out-of-range", count: 1 }]);
});

it("the topic codec caps an excessive message age at 2^40 ms when decoding", () => {
  const ageMs = Number.MAX_SAFE_INTEGER;
  const run = {
    ...{ topic: "t", origin: "10.0.0.1:7946", generation: 1, first: 1, base: 1, isSpare: false },
    ...{ lostAgeMs: ageMs, bornAgeMs: ageMs, retention: { messages: 1, bytes: 1, forMs: 1 } },
    messages: [{ clock: 1, ageMs, encoding: "bytes" as const, payload: Uint8Array.of(1) }],
  };
  const bytes = encodeMessage({ type: "topic-messages", runs: [runOf(run)] });
  const most = 2 ** 40;
  expect(wholeCodec().decode(bytes, new RejectionCounter())).toMatchObject({
    runs: [{ lostAgeMs: most, bornAgeMs: most, batches: [{ ageMs: most }] }],
  });
});

it("the topic codec reports a batch as undecodable if its last message is truncated", () => {
  const run = runOf();
  const batches = run.batches.map(({ entries }) => ({
    entries: { ...entries, bytes: entries.bytes.subarray(0, -1) },
    ageMs: 0,
  }));
  const rejections = new RejectionCounter();
  wholeCodec().decode(
    encodeMessage({ type: "topic-messages", runs: [{ ...run, batches }] }),
    rejections,
  );
  expect(rejections.take()).toMatchObject([{ reason: "undecodable" }]);
});

it("the topic codec decodes at most 1,024 log IDs from one frame, and reports the excess as a rejection", () => {
  const rejections = new RejectionCounter();
  const bytes = encodeMessage({
    type: "topic-prune",
    logs: Array.from({ length: 1_025 }, () => runOf()),
  });
  expect(wholeCodec().decode(bytes, rejections)).toMatchObject({ logs: { length: 1_024 } });
  expect(rejections.take()).toMatchObject([{ reason: "too-many-records" }]);
});
