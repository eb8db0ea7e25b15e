// Encodes, decodes and validates requests, answers and cancels, as proto/gossip/v1/gossip.proto defines them.

import { MAX_PAYLOAD_BYTES } from "../base/core/limits.js";
import { addressRejection } from "../base/core/members/address-limits.js";
import { ENCODINGS, MAX_HEADER_BYTES, NO_PAYLOAD, type Payload } from "../base/core/payload.js";
import type { RejectionCounter } from "../base/core/rejection.js";
import type { ByteReader } from "../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import { writeIds } from "../membership/codec/native-packed.js";
import type { FrameCodec, MessageLimits } from "../mesh/message-codec.js";
import {
  type Answer,
  type Answers,
  type Hop,
  MAX_CODE_LENGTH,
  MAX_ENDED,
  MAX_EPOCH_LENGTH,
  MAX_OWNERSHIP_TEXT_LENGTH,
  MAX_REASON_LENGTH,
  MAX_REQUEST_NAME_LENGTH,
  type Outcome,
  type QuestionId,
  type Request,
  type RequestMessage,
  type RequestOwnership,
} from "./core/message.js";
import { MAX_REQUEST_TIMEOUT_MS } from "./core/message-timing.js";
import * as tags from "./message-tags.js";

type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

const NONE: readonly never[] = [];

/**
 * A queued answer counts towards its link's buffer limit with its size divided by this factor. Answers get this
 * discount because their handler has already run, so closing the link for overflow would lose the result.
 */
const ANSWER_ROOM_FACTOR = 8;

export function requestCodec(limits: MessageLimits): FrameCodec<RequestMessage> {
  const requests = new RequestReader(limits);
  return {
    tags: tags.MESSAGE,
    write: writeRequestMessage,
    read: (reader, end, rejections, type) => requests.read(type, reader, end, rejections),
    heldBytes,
  };
}

function heldBytes(message: RequestMessage): number {
  if (message.type !== "answers")
    return message.type === "request" ? message.payload.data.length : 0;
  let bytes = 0;
  for (const { outcome } of message.answers) {
    if (outcome.type === "answered")
      bytes += Math.ceil(outcome.payload.data.length / ANSWER_ROOM_FACTOR);
  }
  return bytes;
}

/** Decodes requests, answers and cancels. Throws on malformed input. */
class RequestReader {
  readonly #limits: MessageLimits;
  /**
   * The last address that passed validation. It is not validated again, because nearly every request contains the same
   * address: this peer's own.
   */
  #validAddress: string | undefined;

  constructor(limits: MessageLimits) {
    this.#limits = limits;
  }

  /**
   * Decodes one message. For a request with an invalid address or too many hops, it records a rejection and returns
   * undefined.
   */
  read(
    type: RequestMessage["type"],
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
  ): RequestMessage | undefined {
    if (type === "request") return this.#readRequest(reader, end, rejections);
    const answers: Answer[] = [];
    const message = { type: "answers" as const, process: 0, id: 0, answers };
    let count = 0;
    while (reader.position < end) {
      const tag = reader.number();
      if (tag !== tags.ANSWERS.answers || type === "cancel") readIdField(reader, tag, message);
      else if (++count <= this.#limits.maxMembers) this.#readAnswer(reader, answers, rejections);
      else reader.skip(tag);
    }
    reader.expectEnd(end);
    if (count > this.#limits.maxMembers) rejections.add("too-many-records", "answers");
    return type === "cancel" ? { type, process: message.process, id: message.id } : message;
  }

  #readRequest(reader: ByteReader, end: number, rejections: RejectionCounter): Request | undefined {
    const route: Hop[] = [];
    const request: Mutable<Request> = {
      type: "request",
      process: 0,
      id: 0,
      asker: "",
      name: "",
      payload: NO_PAYLOAD,
      headers: undefined,
      ownership: undefined,
      timeoutMs: 0,
      ended: NONE,
      route,
    };
    while (reader.position < end) {
      const tag = reader.number();
      if (tag !== tags.REQUEST.route) {
        readRequestField(reader, tag, request);
        continue;
      }
      const hop = readHop(reader);
      if (route.length >= this.#limits.maxMembers) rejections.add("too-many-records", hop.address);
      else if (this.#isValid(hop.address, rejections) && route.push(hop)) continue;
      return undefined;
    }
    reader.expectEnd(end);
    if (request.asker !== "" && !this.#isValid(request.asker, rejections)) return undefined;
    if (request.ownership?.epoch === "") request.ownership = undefined;
    checkRequest(request);
    return request;
  }

  #readAnswer(reader: ByteReader, answers: Answer[], rejections: RejectionCounter): void {
    const end = reader.size() + reader.position;
    let type: Outcome["type"] | undefined;
    let address = "";
    let code = "";
    let reason = "";
    let payload = NO_PAYLOAD;
    while (reader.position < end) {
      const tag = reader.number();
      if (tag === tags.ANSWER.outcome) type = tags.OUTCOMES[reader.number()];
      else if (tag === tags.ANSWER.payload) payload = readPayload(reader);
      else if (tag === tags.ANSWER.address) address = readText(reader);
      else if (tag === tags.ANSWER.code) code = readText(reader).slice(0, MAX_CODE_LENGTH);
      else if (tag === tags.ANSWER.reason) reason = readText(reader).slice(0, MAX_REASON_LENGTH);
      else reader.skip(tag);
    }
    reader.expectEnd(end);
    if (address !== "" && !this.#isValid(address, rejections)) return;
    if (type === undefined) rejections.add("frame-unknown", "an outcome of a question");
    else if (type === "answered") answers.push({ address, outcome: { type, payload } });
    else answers.push({ address, outcome: type === "lost" ? { type } : { type, code, reason } });
  }

  #isValid(address: string, rejections: RejectionCounter): boolean {
    if (address === this.#validAddress) return true;
    const reason = addressRejection(address, this.#limits);
    if (reason === undefined) this.#validAddress = address;
    else rejections.add(reason, address);
    return reason === undefined;
  }
}

function checkRequest(request: Request): void {
  const { route } = request;
  // Reject a route that repeats an address. It would loop, or deliver to one member many times.
  if (route.length > 1 && new Set(route.map(({ address }) => address)).size < route.length) {
    throw new Error("A question goes to a member twice.");
  }
}

function readRequestField(reader: ByteReader, tag: number, request: Mutable<Request>): void {
  if (tag === tags.REQUEST.name) request.name = readText(reader, MAX_REQUEST_NAME_LENGTH, "A name");
  else if (tag === tags.REQUEST.payload) request.payload = readPayload(reader);
  else if (tag === tags.REQUEST.ended) request.ended = readEnded(reader);
  else if (tag === tags.REQUEST.asker) request.asker = readText(reader);
  else if (tag === tags.REQUEST.headers) request.headers = readBytes(reader, MAX_HEADER_BYTES);
  else if (tag === tags.REQUEST.timeoutMs) {
    request.timeoutMs = Math.min(reader.uint32(), MAX_REQUEST_TIMEOUT_MS);
  } else if (tag < tags.REQUEST.epoch) readIdField(reader, tag, request);
  else {
    request.ownership ??= { epoch: "", keyHash: 0 };
    readOwnershipField(reader, tag, request.ownership);
  }
}

function readOwnershipField(reader: ByteReader, tag: number, to: Mutable<RequestOwnership>): void {
  if (tag === tags.REQUEST.epoch) to.epoch = readText(reader, MAX_EPOCH_LENGTH, "An epoch");
  else if (tag === tags.REQUEST.keyHash) to.keyHash = reader.uint32();
  else if (tag === tags.REQUEST.where)
    to.where = readText(reader, MAX_OWNERSHIP_TEXT_LENGTH, "A filter");
  else if (tag === tags.REQUEST.key) to.key = readText(reader, MAX_OWNERSHIP_TEXT_LENGTH, "A key");
  else if (tag === tags.REQUEST.isAnyEpoch) to.isAnyEpoch = reader.number() !== 0;
  else reader.skip(tag);
}

/** Reads the `process` or `id` field, which together identify a request, into `question`. Skips any other field. */
function readIdField(reader: ByteReader, tag: number, question: Mutable<QuestionId>): void {
  if (tag !== tags.QUESTION_ID.process && tag !== tags.QUESTION_ID.id) return reader.skip(tag);
  const value = reader.number();
  if (!Number.isSafeInteger(value)) throw new Error("The number of a question is above 2^53.");
  if (tag === tags.QUESTION_ID.id) question.id = value;
  else question.process = value;
}

function readHop(reader: ByteReader): Hop {
  const end = reader.size() + reader.position;
  const hop = { address: "", below: 0, relaysOnly: false, generation: 0 };
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === tags.HOP.address) hop.address = readText(reader);
    else if (tag === tags.HOP.below) hop.below = reader.uint32();
    else if (tag === tags.HOP.relaysOnly) hop.relaysOnly = reader.number() !== 0;
    else if (tag === tags.HOP.generation) hop.generation = reader.number();
    else reader.skip(tag);
  }
  reader.expectEnd(end);
  return hop;
}

function readEnded(reader: ByteReader): number[] {
  const end = reader.size() + reader.position;
  const ended: number[] = [];
  while (reader.position < end && ended.length < MAX_ENDED) ended.push(reader.number());
  reader.position = end;
  return ended;
}

function readPayload(reader: ByteReader): Payload {
  const end = reader.size() + reader.position;
  let encoding: Payload["encoding"] | undefined = "none";
  let { data } = NO_PAYLOAD;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === tags.PAYLOAD.encoding) encoding = ENCODINGS[reader.number()];
    else if (tag === tags.PAYLOAD.data) data = readBytes(reader, MAX_PAYLOAD_BYTES);
    else reader.skip(tag);
  }
  reader.expectEnd(end);
  if (encoding === undefined) throw new Error("An encoding is unknown.");
  return { encoding, data };
}

function readBytes(reader: ByteReader, maxBytes: number): Uint8Array {
  const size = reader.size();
  if (size > maxBytes) throw new Error("A value exceeds the size limit.");
  return reader.copy(size);
}

function readText(reader: ByteReader, maxLength = Number.POSITIVE_INFINITY, what = ""): string {
  const text = reader.text(reader.size());
  if (text.length > maxLength) throw new Error(`${what} is too long.`);
  return text;
}

/** Encodes the fields of a message of the request protocol: a request, a batch of answers, or a cancellation. */
function writeRequestMessage(writer: ByteWriter, message: RequestMessage): void {
  writer.number(tags.QUESTION_ID.process, message.process);
  writer.number(tags.QUESTION_ID.id, message.id);
  if (message.type === "request") writeRequest(writer, message);
  else if (message.type === "answers") writeAnswers(writer, message);
}

function writeRequest(writer: ByteWriter, request: Request): void {
  const { headers, ownership } = request;
  writer.text(tags.REQUEST.asker, request.asker);
  writer.text(tags.REQUEST.name, request.name);
  writePayload(writer, tags.REQUEST.payload, request.payload);
  writer.number(tags.REQUEST.timeoutMs, request.timeoutMs);
  writeIds(writer, tags.REQUEST.ended, request.ended);
  for (const { address, below, relaysOnly, generation } of request.route) {
    const start = writer.open(tags.REQUEST.route);
    writer.text(tags.HOP.address, address);
    writer.number(tags.HOP.below, below);
    writer.flag(tags.HOP.relaysOnly, relaysOnly);
    writer.number(tags.HOP.generation, generation);
    writer.close(start);
  }
  if (ownership !== undefined) {
    writer.text(tags.REQUEST.epoch, ownership.epoch);
    writer.number(tags.REQUEST.keyHash, ownership.keyHash);
    writer.text(tags.REQUEST.where, ownership.where ?? "");
    writer.flag(tags.REQUEST.isAnyEpoch, ownership.isAnyEpoch === true);
    if (ownership.key !== undefined) writer.presentText(tags.REQUEST.key, ownership.key);
  }
  if (headers !== undefined) writer.bytes(tags.REQUEST.headers, headers);
}

function writeAnswers(writer: ByteWriter, { answers }: Answers): void {
  for (const { address, outcome } of answers) {
    const start = writer.open(tags.ANSWERS.answers);
    writer.text(tags.ANSWER.address, address);
    writer.number(tags.ANSWER.outcome, tags.OUTCOMES.indexOf(outcome.type));
    if (outcome.type === "answered") {
      writePayload(writer, tags.ANSWER.payload, outcome.payload);
    } else if (outcome.type !== "lost") {
      writer.text(tags.ANSWER.code, outcome.code);
      writer.text(tags.ANSWER.reason, outcome.reason);
    }
    writer.close(start);
  }
}

function writePayload(writer: ByteWriter, tag: number, { encoding, data }: Payload): void {
  if (encoding === "none") return;
  const start = writer.open(tag);
  writer.number(tags.PAYLOAD.encoding, ENCODINGS.indexOf(encoding));
  if (data.length > 0) writer.bytes(tags.PAYLOAD.data, data);
  writer.close(start);
}
