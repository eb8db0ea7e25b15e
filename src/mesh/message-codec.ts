// Encodes, decodes and validates application messages, as proto/gossip/v1/gossip.proto defines them. Code
// behind this file trusts a message to be well-formed.

import type { Limits } from "../base/core/limits.js";
import type { RejectionCounter } from "../base/core/rejection.js";
import { thrownText } from "../base/core/thrown.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import { NativeFields } from "../base/protobuf/native-fields.js";
import type { RecordLimits } from "../legacy/legacy-dialect.js";
import { MAP_TAG, readMapFrame, writeMapFrame } from "../maps/map-codec.js";
import { REGISTRY_TAG, readRegistryFrame, writeRegistryFrame } from "../registry/registry-codec.js";
import {
  isAboutMaps,
  isAboutRegistry,
  isAboutTopics,
  type Message,
} from "../requests/core/message.js";
import { MESSAGE } from "../requests/message-tags.js";
import { RequestReader, writeRequestMessage } from "../requests/request-codec.js";
import { TopicFrameReader, writeTopicFrame } from "../topics/topic-codec.js";
import { TOPIC_KIND } from "../topics/topic-tags.js";

/** The {@link Limits} that the codec enforces, and the addresses that it accepts. */
export type MessageLimits = RecordLimits & Pick<Limits, "maxMembers">;

const TOPIC_KINDS = Object.keys(TOPIC_KIND) as (keyof typeof TOPIC_KIND)[];

/** A codec for one set of limits. */
export class MessageCodec {
  readonly #requests: RequestReader;
  readonly #topics: TopicFrameReader;
  readonly #limits: MessageLimits;
  readonly #writer = new ByteWriter();

  constructor(limits: MessageLimits) {
    this.#limits = limits;
    this.#requests = new RequestReader(limits);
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
    if (isAboutRegistry(message)) writeRegistryFrame(writer, message);
    else if (isAboutMaps(message)) writeMapFrame(writer, message);
    else writeRequestMessage(writer, message);
    return writer.taken();
  }

  /** Decodes a message. Returns undefined, and adds a rejection, if it is malformed or of an unknown kind. */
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
      if (end !== undefined) return this.#requests.read(type, reader, end, rejections);
    }
    for (const type of TOPIC_KINDS) {
      const end = kinds.begin(TOPIC_KIND[type]);
      if (end !== undefined) return this.#topics.read(type, reader, end, rejections);
    }
    const end = kinds.begin(REGISTRY_TAG);
    if (end !== undefined) return readRegistryFrame(reader, end, this.#limits, rejections);
    const mapEnd = kinds.begin(MAP_TAG);
    if (mapEnd !== undefined) return readMapFrame(reader, mapEnd);
    rejections.add("frame-unknown", "no kind of message that is known here");
    return undefined;
  }
}
