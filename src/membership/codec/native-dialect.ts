// The wire format of the native protocol: converts between the frames of proto/gossip/v1/gossip.proto and the core's
// types. The codec is written by hand for speed, because every message passes through it. The tests compare it with the
// code that protobuf-es generates.

import type { RejectionCounter } from "../../base/core/rejection.js";
import { ANY_INFLATION, type Inflation } from "../../base/core/throttling/caller-accounts.js";
import { thrownText } from "../../base/core/thrown.js";
import type { Frame } from "../core/links/frames.js";
import { NativeFrameReader } from "./native-frame-reader.js";
import { NativeFrameWriter } from "./native-frame-writer.js";
import type { NativeLimits } from "./native-limits.js";
import { NativeRecordCache } from "./native-record-cache.js";
import { NativeRecordsReader } from "./native-records-reader.js";

/** The service of the native protocol. */
export const NATIVE_SERVICE = "gossip.v1.Gossip";
/** The gRPC path of a link, on which frames go both ways. */
export const LINK_METHOD: string = `/${NATIVE_SERVICE}/Link`;

/**
 * Encodes and decodes the frames of the native protocol, and enforces one set of limits. Several peers of one process
 * can share it.
 */
export class NativeCodec {
  readonly #writer: NativeFrameWriter;
  readonly #reader: NativeFrameReader;

  constructor(limits: NativeLimits) {
    const records = new NativeRecordCache(limits);
    this.#writer = new NativeFrameWriter(records);
    this.#reader = new NativeFrameReader(limits, new NativeRecordsReader(limits, records));
  }

  /** Encodes a frame as one gRPC message. */
  encode(frame: Frame): Uint8Array {
    return this.#writer.write(frame);
  }

  /**
   * Decodes a frame. Malformed records and addresses in it are left out and added to `rejections`. Returns undefined if
   * the frame as a whole is invalid.
   */
  decode(
    message: Uint8Array,
    rejections: RejectionCounter,
    inflation: Inflation = ANY_INFLATION,
  ): Frame | undefined {
    try {
      return this.#reader.read(message, rejections, inflation);
    } catch (error) {
      rejections.add("undecodable", thrownText(error));
      return undefined;
    }
  }
}
