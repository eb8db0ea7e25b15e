// The hand-written message codec must agree with the generated one, in both directions.

import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { MessageSchema, type PayloadSchema } from "../../test/gen/gossip/v1/gossip_pb.js";
import { encodeMessage, wholeCodec } from "../../test/support/mesh-core.js";
import { MAX_PAYLOAD_BYTES } from "../base/core/limits.js";
import type { Payload } from "../base/core/payload.js";
import { ENCODINGS } from "../base/core/payload.js";
import { RejectionCounter } from "../base/core/rejection.js";
import type { Answer, RequestMessage } from "../requests/core/message.js";
import { MAX_REQUEST_TIMEOUT_MS } from "../requests/core/message-timing.js";
import { OUTCOMES } from "../requests/message-tags.js";

const ADDRESS = "10.0.3.17:7946";
const OTHER = "10.0.3.18:7946";

function decode(bytes: Uint8Array, limits = {}) {
  const rejections = new RejectionCounter();
  const message = wholeCodec(limits).decode(bytes, rejections);
  return { message, reasons: rejections.take().map(({ reason }) => reason) };
}

function theirPayload({
  encoding,
  data,
}: Payload): MessageInitShape<typeof PayloadSchema> | undefined {
  if (encoding === "none") return undefined;
  return { encoding: ENCODINGS.indexOf(encoding), data: new Uint8Array(data) };
}

function theirAnswer({ address, outcome }: Answer) {
  const kind = OUTCOMES.indexOf(outcome.type);
  if (outcome.type === "lost") return { address, outcome: kind };
  if (outcome.type !== "answered") return { ...outcome, address, outcome: kind };
  const payload = theirPayload(outcome.payload);
  return { address, outcome: kind, ...(payload === undefined ? {} : { payload }) };
}

function theirs(message: RequestMessage): Uint8Array {
  const question = { process: BigInt(message.process), id: BigInt(message.id) };
  if (message.type === "cancel") {
    return toBinary(
      MessageSchema,
      create(MessageSchema, { kind: { case: "cancel", value: question } }),
    );
  }
  if (message.type === "answers") {
    const value = { ...question, answers: message.answers.map(theirAnswer) };
    return toBinary(MessageSchema, create(MessageSchema, { kind: { case: "answers", value } }));
  }
  const { asker, name, timeoutMs, ended } = message;
  const payload = theirPayload(message.payload);
  const value = {
    ...question,
    asker,
    name,
    timeoutMs,
    ended: ended.map(BigInt),
    route: message.route.map((hop) => ({ ...hop, generation: BigInt(hop.generation) })),
    ...(payload === undefined ? {} : { payload }),
  };
  return toBinary(MessageSchema, create(MessageSchema, { kind: { case: "request", value } }));
}

const of = <const T extends string>(type: T) => fc.constant(type);
const count = fc.integer({ min: 0, max: 2 ** 53 - 1 });
const uint32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const text = fc.string({ unit: "grapheme" });
const question = { process: count, id: count };
const payload: fc.Arbitrary<Payload> = fc.oneof(
  fc.constant({ encoding: "none" as const, data: new Uint8Array(0) }),
  fc.record({ encoding: fc.constantFrom("bytes", "json"), data: fc.uint8Array() }),
);
const hop = fc.record({
  address: fc.constantFrom(ADDRESS, OTHER, "[::1]:1"),
  below: uint32,
  relaysOnly: fc.boolean(),
  generation: count,
});
const answer: fc.Arbitrary<Answer> = fc.record({
  address: fc.constantFrom("", ADDRESS),
  outcome: fc.oneof(
    fc.record({ type: of("answered"), payload }),
    fc.record({ type: of("lost") }),
    fc.record({
      type: fc.constantFrom("no-handler", "refused", "handler-failed", "restarted"),
      code: text,
      reason: text,
    }),
  ),
});
const messages: fc.Arbitrary<RequestMessage> = fc.oneof(
  fc.record({ type: of("cancel"), ...question }),
  fc.record({ type: of("answers"), ...question, answers: fc.array(answer, { maxLength: 4 }) }),
  fc.record({
    type: of("request"),
    process: count,
    id: count,
    asker: fc.constantFrom("", ADDRESS),
    name: text,
    payload,
    timeoutMs: fc.integer({ min: 0, max: MAX_REQUEST_TIMEOUT_MS }),
    ended: fc.array(count, { maxLength: 4 }),
    route: fc.uniqueArray(hop, { maxLength: 4, selector: ({ address }) => address }),
  }),
);

function requestTo(...addresses: readonly string[]) {
  return {
    type: "request" as const,
    process: 1,
    id: 1,
    asker: "",
    name: "task",
    payload: { encoding: "none" as const, data: new Uint8Array(0) },
    timeoutMs: 1,
    ended: [],
    route: addresses.map((address) => ({ address, below: 0, relaysOnly: false, generation: 0 })),
  };
}

describe("the codec for request messages", () => {
  test("the hand-written codec encodes request messages to the same bytes as the generated protobuf code, and decodes those bytes", async () => {
    await fc.assert(
      fc.property(messages, (message) => {
        const bytes = encodeMessage(message);
        expect(Buffer.from(bytes)).toEqual(Buffer.from(theirs(message)));
        expect(decode(bytes)).toEqual({ message, reasons: [] });
      }),
    );
  });

  test("the request decoder never throws on arbitrary bytes: it either accepts valid protobuf or reports a rejection reason", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const { message, reasons } = decode(bytes);
        if (message !== undefined) expect(() => fromBinary(MessageSchema, bytes)).not.toThrow();
        else expect(reasons).toHaveLength(1);
      }),
    );
  });

  test("the decoder rejects a request that has an invalid address, or more than maxMembers addresses in its route", () => {
    const request = requestTo(ADDRESS, OTHER);
    const bytes = encodeMessage(request);
    expect(decode(bytes, { maxMembers: 2 }).message).toEqual(request);
    expect(decode(bytes, { maxMembers: 1 })).toEqual({ reasons: ["too-many-records"] });
    const nameless = encodeMessage({ ...request, id: 2, asker: "nobody" });
    expect(decode(nameless).reasons).toEqual(["address-malformed"]);
  });

  test("the decoder rejects a request whose route repeats an address, or whose name or payload is too long", () => {
    const taken = (message: RequestMessage) => decode(encodeMessage(message)).message;
    expect(taken(requestTo(ADDRESS, OTHER, ADDRESS))).toBe(undefined);
    expect(taken({ ...requestTo(ADDRESS), name: "t".repeat(257) })).toBe(undefined);
    const payload = { encoding: "bytes" as const, data: new Uint8Array(MAX_PAYLOAD_BYTES + 1) };
    expect(taken({ ...requestTo(ADDRESS), payload })).toBe(undefined);
  });

  test("the request decoder caps a timeout at one hour", () => {
    const request = { ...requestTo(ADDRESS), timeoutMs: 2 ** 32 - 1 };
    const taken = (message: RequestMessage) => decode(encodeMessage(message)).message;
    expect(taken(request)).toMatchObject({ timeoutMs: MAX_REQUEST_TIMEOUT_MS });
  });

  test("the decoder truncates an overlong error code and reason in an answer", () => {
    const outcome = { type: "refused", code: "c".repeat(99), reason: "r".repeat(9_999) } as const;
    const answers = [{ address: "", outcome }];
    const bytes = encodeMessage({ type: "answers", process: 1, id: 1, answers });
    const told = { ...outcome, code: "c".repeat(64), reason: "r".repeat(1_024) };
    expect(decode(bytes).message).toMatchObject({ answers: [{ outcome: told }] });
  });
});
