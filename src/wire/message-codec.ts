// Encodes, decodes and validates application messages, as proto/gossip/v1/gossip.proto defines them. Code
// behind this file trusts a message to be well-formed.

import { type Limits, MAX_PAYLOAD_BYTES } from "../core/base/limits.js";
import type { RejectionCounter } from "../core/base/rejection.js";
import { thrownText } from "../core/base/thrown.js";
import {
  type Answer,
  type Answers,
  type Hop,
  isAboutTopics,
  isToOne,
  MAX_CODE_LENGTH,
  MAX_ENDED,
  MAX_EPOCH_LENGTH,
  MAX_OWNERSHIP_TEXT_LENGTH,
  MAX_REASON_LENGTH,
  MAX_REQUEST_NAME_LENGTH,
  type Message,
  NO_PAYLOAD,
  type Outcome,
  type Payload,
  type Request,
} from "../core/messages/message.js";
import { MAX_REQUEST_TIMEOUT_MS } from "../core/messages/message-timing.js";
import { ByteReader } from "./byte-reader.js";
import { ByteWriter } from "./byte-writer.js";
import { addressRejection, type RecordLimits } from "./legacy-dialect.js";
import {
  ANSWER,
  ANSWERS,
  ENCODINGS,
  HOP,
  MESSAGE,
  OUTCOMES,
  PAYLOAD,
  QUESTION_ID,
  REQUEST,
} from "./message-tags.js";
import { NativeFields } from "./native-fields.js";
import { writeIds } from "./native-packed.js";
import { TopicFrameReader, writeTopicFrame } from "./topic-codec.js";
import { TOPIC_KIND } from "./topic-tags.js";

/** Those of {@link Limits} that the codec sees to, and whom it takes in. */
export type MessageLimits = RecordLimits & Pick<Limits, "maxMembers">;

const TOPIC_KINDS = Object.keys(TOPIC_KIND) as (keyof typeof TOPIC_KIND)[];

/** A codec for one set of limits. */
export class MessageCodec {
  readonly #limits: MessageLimits;
  readonly #topics: TopicFrameReader;
  readonly #writer = new ByteWriter();

  constructor(limits: MessageLimits) {
    this.#limits = limits;
    this.#topics = new TopicFrameReader(limits);
  }

  encode(message: Message): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    if (isAboutTopics(message)) {
      const begin = writer.open(TOPIC_KIND[message.type]);
      writeTopicFrame(writer, message);
      writer.close(begin);
      return writer.taken();
    }
    const start = writer.open(MESSAGE[message.type]);
    writer.number(QUESTION_ID.process, message.process);
    writer.number(QUESTION_ID.id, message.id);
    if (message.type === "request") writeRequest(writer, message);
    else if (message.type === "answers") writeAnswers(writer, message);
    writer.close(start);
    return writer.taken();
  }

  /** The message in those bytes; undefined, with a rejection, when it is malformed or not known here. */
  decode(bytes: Uint8Array, rejections: RejectionCounter): Message | undefined {
    try {
      const reader = new ByteReader(bytes);
      return this.#read(reader, new NativeFields(reader, bytes.length), rejections);
    } catch (error) {
      rejections.add("undecodable", thrownText(error));
      return undefined;
    }
  }

  #read(
    reader: ByteReader,
    kinds: NativeFields,
    rejections: RejectionCounter,
  ): Message | undefined {
    for (const type of ["request", "answers", "cancel"] as const) {
      const end = kinds.begin(MESSAGE[type]);
      if (end === undefined) continue;
      const start = reader.position;
      const fields = new NativeFields(reader, end);
      const process = fields.number(QUESTION_ID.process);
      const id = fields.number(QUESTION_ID.id);
      if (!Number.isSafeInteger(process) || !Number.isSafeInteger(id)) {
        throw new Error("The number of a question is above 2^53.");
      }
      if (type === "cancel") return { type, process, id };
      if (type === "answers") {
        const answers = this.#readAnswers(reader, start, end, rejections);
        return { type, process, id, answers };
      }
      return this.#readRequest({ type, process, id }, reader, fields, { start, end }, rejections);
    }
    for (const type of TOPIC_KINDS) {
      const end = kinds.begin(TOPIC_KIND[type]);
      if (end !== undefined) return this.#topics.read(type, reader, end, rejections);
    }
    rejections.add("frame-unknown", "no kind of message that is known here");
    return undefined;
  }

  #readRequest(
    question: Pick<Request, "type" | "process" | "id">,
    reader: ByteReader,
    fields: NativeFields,
    { start, end }: { readonly start: number; readonly end: number },
    rejections: RejectionCounter,
  ): Request | undefined {
    const asker = fields.text(REQUEST.asker);
    const fault = asker === "" ? undefined : addressRejection(asker, this.#limits);
    if (fault !== undefined) {
      rejections.add(fault, asker);
      return undefined;
    }
    const route: Hop[] = [];
    const addresses = new Set<string>();
    const head = {
      ...question,
      asker,
      name: fields.text(REQUEST.name),
      payload: readPayload(reader, fields.begin(REQUEST.payload)),
      ownership: readOwnership(fields),
      timeoutMs: Math.min(fields.uint32(REQUEST.timeoutMs), MAX_REQUEST_TIMEOUT_MS),
      ended: readEnded(reader, fields.begin(REQUEST.ended)),
    };
    if (head.name.length > MAX_REQUEST_NAME_LENGTH) throw new Error("A name is too long.");
    if (asker !== "" && isToOne(question)) throw new Error("A request came over another.");
    for (const hopEnd of parts(reader, REQUEST.route, start, end)) {
      const hop = new NativeFields(reader, hopEnd);
      const address = hop.text(HOP.address);
      const reason = this.#hopFault(address, route.length);
      if (reason !== undefined) {
        rejections.add(reason, address);
        return undefined;
      }
      // It would go around, or many times to one, with all that it carries.
      if (addresses.has(address)) throw new Error("A question goes to a member twice.");
      addresses.add(address);
      const below = hop.uint32(HOP.below);
      const relaysOnly = hop.flag(HOP.relaysOnly);
      route.push({ address, below, relaysOnly, generation: hop.number(HOP.generation) });
    }
    return { ...head, route };
  }

  #hopFault(address: string, hops: number) {
    if (hops >= this.#limits.maxMembers) return "too-many-records";
    return addressRejection(address, this.#limits);
  }

  #readAnswers(
    reader: ByteReader,
    start: number,
    end: number,
    rejections: RejectionCounter,
  ): Answer[] {
    const answers: Answer[] = [];
    let count = 0;
    for (const answerEnd of parts(reader, ANSWERS.answers, start, end)) {
      count += 1;
      if (count > this.#limits.maxMembers) {
        rejections.add("too-many-records", "answers");
        break;
      }
      const fields = new NativeFields(reader, answerEnd);
      const address = fields.text(ANSWER.address);
      const reason = address === "" ? undefined : this.#hopFault(address, answers.length);
      const outcome = readOutcome(reader, fields);
      if (reason !== undefined) rejections.add(reason, address);
      else if (outcome === undefined) rejections.add("frame-unknown", "an outcome of a question");
      else answers.push({ address, outcome });
    }
    return answers;
  }
}

/** Sets the reader to the content of each field with that tag, and gives its end. */
function* parts(reader: ByteReader, wanted: number, start: number, end: number): Generator<number> {
  let position = start;
  while (position < end) {
    reader.position = position;
    const tag = reader.number();
    if (tag !== wanted) {
      reader.skip(tag);
      position = reader.position;
      continue;
    }
    position = reader.size() + reader.position;
    yield position;
  }
}

/** None where no key is spoken of. */
function readOwnership(fields: NativeFields): Request["ownership"] {
  const epoch = fields.text(REQUEST.epoch);
  if (epoch.length > MAX_EPOCH_LENGTH) throw new Error("An epoch is too long.");
  if (epoch === "") return undefined;
  const [where, key] = [fields.text(REQUEST.where), fields.text(REQUEST.key)];
  if (Math.max(where.length, key.length) > MAX_OWNERSHIP_TEXT_LENGTH)
    throw new Error("A filter or a key is too long.");
  return {
    epoch,
    keyHash: fields.uint32(REQUEST.keyHash),
    where: where || undefined,
    isAnyEpoch: fields.uint32(REQUEST.isAnyEpoch) !== 0 || undefined,
    key: key || undefined,
  };
}

function readEnded(reader: ByteReader, end: number | undefined): number[] {
  const ended: number[] = [];
  if (end === undefined) return ended;
  while (reader.position < end && ended.length < MAX_ENDED) ended.push(reader.number());
  return ended;
}

function readPayload(reader: ByteReader, end: number | undefined): Payload {
  if (end === undefined) return NO_PAYLOAD;
  const fields = new NativeFields(reader, end);
  const encoding = ENCODINGS[fields.number(PAYLOAD.encoding)];
  if (encoding === undefined) throw new Error("An encoding is not known here.");
  const dataEnd = fields.begin(PAYLOAD.data);
  const length = dataEnd === undefined ? 0 : dataEnd - reader.position;
  if (length > MAX_PAYLOAD_BYTES) throw new Error("A value is longer than any that can be sent.");
  const data = length === 0 ? NO_PAYLOAD.data : reader.copy(length);
  return { encoding, data };
}

function readOutcome(reader: ByteReader, fields: NativeFields): Outcome | undefined {
  const type = OUTCOMES[fields.number(ANSWER.outcome)];
  if (type === undefined) return undefined;
  if (type === "answered") {
    return { type, payload: readPayload(reader, fields.begin(ANSWER.payload)) };
  }
  if (type === "lost") return { type };
  const [code, reason] = [fields.text(ANSWER.code), fields.text(ANSWER.reason)];
  return { type, code: code.slice(0, MAX_CODE_LENGTH), reason: reason.slice(0, MAX_REASON_LENGTH) };
}

function writeRequest(writer: ByteWriter, request: Request): void {
  writer.text(REQUEST.asker, request.asker);
  writer.text(REQUEST.name, request.name);
  writePayload(writer, REQUEST.payload, request.payload);
  writer.number(REQUEST.timeoutMs, request.timeoutMs);
  writeIds(writer, REQUEST.ended, request.ended);
  for (const { address, below, relaysOnly, generation } of request.route) {
    const start = writer.open(REQUEST.route);
    writer.text(HOP.address, address);
    writer.number(HOP.below, below);
    writer.flag(HOP.relaysOnly, relaysOnly);
    writer.number(HOP.generation, generation);
    writer.close(start);
  }
  if (request.ownership === undefined) return;
  writer.text(REQUEST.epoch, request.ownership.epoch);
  writer.number(REQUEST.keyHash, request.ownership.keyHash);
  writer.text(REQUEST.where, request.ownership.where ?? "");
  writer.number(REQUEST.isAnyEpoch, request.ownership.isAnyEpoch === true ? 1 : 0);
  writer.text(REQUEST.key, request.ownership.key ?? "");
}

function writeAnswers(writer: ByteWriter, { answers }: Answers): void {
  for (const { address, outcome } of answers) {
    const start = writer.open(ANSWERS.answers);
    writer.text(ANSWER.address, address);
    writer.number(ANSWER.outcome, OUTCOMES.indexOf(outcome.type));
    if (outcome.type === "answered") {
      writePayload(writer, ANSWER.payload, outcome.payload);
    } else if (outcome.type !== "lost") {
      writer.text(ANSWER.code, outcome.code);
      writer.text(ANSWER.reason, outcome.reason);
    }
    writer.close(start);
  }
}

function writePayload(writer: ByteWriter, tag: number, { encoding, data }: Payload): void {
  if (encoding === "none") return;
  const start = writer.open(tag);
  writer.number(PAYLOAD.encoding, ENCODINGS.indexOf(encoding));
  if (data.length > 0) writer.bytes(PAYLOAD.data, data);
  writer.close(start);
}
