// Fuzzes the frame decoder. For any input it must either return a frame that the membership state machine can process,
// or count a rejection with a reason.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { LegacyRecordCache } from "../../src/legacy/legacy-record-cache.js";
import { NativeCodec } from "../../src/membership/codec/native-dialect.js";
import { LoneNode } from "../support/lone-node.js";
import { ADDRESSES, damaged, drawnDamage, drawnFrame } from "./drawn-frames.js";
import { checkProperty, FUZZ_BOUND_MS } from "./fuzz-run.js";

const [, NEIGHBOUR = ""] = ADDRESSES;
/**
 * The codecs under test. The second has limits far below the size of a generated frame, so that the limits are
 * exercised.
 */
const CODECS = [
  DEFAULT_LIMITS,
  { ...DEFAULT_LIMITS, maxRecordsPerFrame: 3, maxMetadataKeys: 2 },
].map((limits) => new NativeCodec(limits));

/**
 * Decodes `bytes` with each codec. If the result is a frame, checks that the membership state machine can process the
 * frame, and that the frame can be encoded again.
 */
function decodeAndProcess(bytes: Uint8Array): void {
  for (const codec of CODECS) {
    const rejections = new RejectionCounter();
    const frame = codec.decode(bytes, rejections);
    if (frame === undefined) {
      expect(rejections.take()).not.toEqual([]);
      continue;
    }
    const lone = new LoneNode();
    const neighbour = lone.meets(NEIGHBOUR);
    neighbour.sends(frame);
    lone.advance(100);
    // Re-encoding and decoding must yield the same frame, so that a forwarded frame keeps its meaning.
    const again = codec.decode(codec.encode(frame).slice(), new RejectionCounter());
    expect(again).toEqual(frame);
  }
}

test(
  "the frame decoder either decodes arbitrary bytes to a frame or rejects them with a reason",
  () => checkProperty(500, fc.uint8Array({ maxLength: 300 }), decodeAndProcess),
  FUZZ_BOUND_MS,
);

test(
  "the frame decoder either decodes the corrupted bytes of a membership frame or rejects them with a reason",
  async () => {
    const drawn = fc.tuple(drawnFrame, drawnDamage);
    await checkProperty(500, drawn, ([frame, damages]) => {
      const [codec] = CODECS;
      decodeAndProcess(damaged(codec?.encode(frame) ?? new Uint8Array(), damages));
    });
  },
  FUZZ_BOUND_MS,
);

test(
  "the legacy protocol's decoder either decodes arbitrary bytes to a member record or rejects them with a reason",
  async () => {
    const codec = new LegacyRecordCache(DEFAULT_LIMITS);
    await checkProperty(
      1_000,
      fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 5 }),
      (messages) => {
        const rejections = new RejectionCounter();
        const records = codec.decode(messages, rejections);
        const rejected = rejections.take().reduce((sum, { count }) => sum + count, 0);
        expect(records.length + rejected).toBe(messages.length);
      },
    );
  },
  FUZZ_BOUND_MS,
);
