import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import { MAX_MESSAGE_STREAM_BYTES, MessageInbox, MessageOutbox } from "./message-stream.js";

const AS_BYTES = { write: (writer, bytes) => writer.fields(bytes), heldBytes: () => 0 };

describe("messages over a link", () => {
  test("messages sent over a link arrive unchanged, whatever the size of the chunks that the stream is split into", async () => {
    const messages = fc.array(fc.uint8Array({ minLength: 1, maxLength: 300 }), { maxLength: 20 });
    await fc.assert(
      fc.property(messages, fc.integer({ min: 1, max: 400 }), (sent, pieceBytes) => {
        const outbox = new MessageOutbox(AS_BYTES);
        const inbox = new MessageInbox();
        for (const message of sent) outbox.add(message);
        const received: Uint8Array[] = [];
        while (outbox.byteLength > 0) {
          const piece = outbox.take(pieceBytes);
          expect(piece.length).toBeLessThanOrEqual(pieceBytes);
          received.push(...inbox.add(piece).map((bytes) => Uint8Array.from(bytes)));
        }
        expect(received).toEqual(sent);
        expect(inbox.byteLength).toBe(0);
      }),
    );
  });

  test("small messages for one link are batched into one chunk if they fit", () => {
    const outbox = new MessageOutbox(AS_BYTES);
    for (let count = 0; count < 10; count += 1) outbox.add(new Uint8Array(9));
    expect(new MessageInbox().add(outbox.take(1_000))).toHaveLength(10);
  });

  test("messages that are larger than a chunk fill each chunk completely, except the last", () => {
    const outbox = new MessageOutbox(AS_BYTES);
    for (const size of [11, 11]) outbox.add(new Uint8Array(size));
    expect([1, 2, 3].map(() => outbox.take(10).length)).toEqual([10, 10, 4]);
  });

  test("a message larger than MAX_MESSAGE_STREAM_BYTES is dropped by the sender, and the messages around it arrive", () => {
    const outbox = new MessageOutbox(AS_BYTES);
    for (const size of [1, MAX_MESSAGE_STREAM_BYTES + 1, 2]) outbox.add(new Uint8Array(size));
    expect(new MessageInbox().add(outbox.take(10)).map(({ length }) => length)).toEqual([1, 2]);
  });

  test("the receiver of a message stream rejects an oversized message as soon as it reads the length prefix", () => {
    const prefix = new ByteWriter();
    prefix.varint(MAX_MESSAGE_STREAM_BYTES + 1);
    expect(() => new MessageInbox().add(prefix.kept())).toThrow("too long");
    expect(() => new MessageInbox().add(new Uint8Array(10).fill(0xff))).toThrow("too long");
  });
});

test("a link's message decoder rejects zero-length messages, which a sender could otherwise send in huge numbers at one byte each", () => {
  expect(() => new MessageInbox().add(new Uint8Array(10))).toThrow("empty");
});
