// Encodes and decodes `Message` of proto/gossip/v1/gossip.proto, with one codec for each feature.

import type { Limits } from "../base/core/limits.js";
import type { RecordLimits } from "../base/core/members/address-limits.js";
import type { RejectionCounter } from "../base/core/rejection.js";
import { thrownText } from "../base/core/thrown.js";
import { ByteReader, MalformedBytes } from "../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import type { Message } from "./core/service.js";

/** The {@link Limits} that codecs enforce, and the addresses that they accept. */
export type MessageLimits = RecordLimits & Pick<Limits, "maxMembers">;

/**
 * The codec for the frames of one feature. It must validate them, because the code behind it trusts every frame to be
 * well-formed.
 */
export interface FrameCodec<Frame extends Message> {
  /**
   * For each frame type, the tag of the protobuf `Message` field that carries frames of that type. Several types may
   * share a tag.
   */
  readonly tags: Readonly<Record<Frame["type"], number>>;
  /** Writes a frame as the content of its field in the protobuf `Message`. */
  write(writer: ByteWriter, frame: Frame): void;
  /**
   * Reads a frame from the content of its protobuf field, up to the offset `end`. `type` is one of the frame types that
   * use the field's tag. Throws if the content is malformed.
   */
  read(
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
    type: Frame["type"],
  ): Frame | undefined;
  /** The size of the payload that a frame keeps in memory while it is queued, unencoded, for a link. */
  heldBytes?(frame: Frame): number;
}

/** Builds a codec's `tags` table for frame types that all travel in the same protobuf field. */
export function sharedTag<Type extends string>(
  types: readonly (Type | undefined)[],
  tag: number,
): Record<Type, number> {
  const entries = types.flatMap((type) => (type === undefined ? [] : [[type, tag]]));
  return Object.fromEntries(entries);
}

interface Field {
  readonly type: string;
  readonly tag: number;
  readonly codec: FrameCodec<Message>;
}

/** Dispatches each message to the codec of its feature. */
export class MessageCodec {
  readonly #byType = new Map<string, Field>();
  readonly #byTag = new Map<number, Field>();

  add<Frame extends Message>(codec: FrameCodec<Frame>): this {
    for (const [type, tag] of Object.entries<number>(codec.tags)) {
      const field = { type, tag, codec };
      this.#byType.set(type, field);
      this.#byTag.set(tag, field);
    }
    return this;
  }

  heldBytes(message: Message): number {
    return this.#fieldOf(message).codec.heldBytes?.(message) ?? 0;
  }

  write(writer: ByteWriter, message: Message): void {
    const { tag, codec } = this.#fieldOf(message);
    const start = writer.open(tag);
    codec.write(writer, message);
    writer.close(start);
  }

  /**
   * Decodes a message. If it is invalid or of an unknown kind, adds a rejection and returns undefined. Also calls
   * `onMalformed` if the bytes are not valid protobuf.
   */
  decode(
    bytes: Uint8Array,
    rejections: RejectionCounter,
    onMalformed?: () => void,
  ): Message | undefined {
    try {
      return this.#read(new ByteReader(bytes), rejections);
    } catch (error) {
      rejections.add("undecodable", thrownText(error));
      if (error instanceof MalformedBytes) onMalformed?.();
      return undefined;
    }
  }

  /**
   * Decodes a protobuf `Message` with the codec of its field. If several known fields are present, the last one wins,
   * as in any `oneof`.
   */
  #read(reader: ByteReader, rejections: RejectionCounter): Message | undefined {
    let field: Field | undefined;
    let start = 0;
    let end = 0;
    while (reader.position < reader.bytes.length) {
      const tag = reader.number();
      const known = this.#byTag.get(tag);
      if (known === undefined) {
        reader.skip(tag);
        continue;
      }
      field = known;
      end = reader.size() + reader.position;
      start = reader.position;
      reader.position = end;
    }
    if (field === undefined) return void rejections.add("frame-unknown", "an unknown message");
    reader.position = start;
    return field.codec.read(reader, end, rejections, field.type);
  }

  #fieldOf({ type }: Message): Field {
    const field = this.#byType.get(type);
    if (field === undefined) throw new Error(`no codec was added for the frame ${type}`);
    return field;
  }
}
