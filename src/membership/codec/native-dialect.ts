// The native dialect: the frames of proto/gossip/v1/gossip.proto, to and from the core's messages.
// The code is written by hand, because every message of every peer goes through here; the tests
// compare it with what protobuf-es makes of the contract.

import { ANY_INFLATION, type Inflation } from "../../base/core/caller-accounts.js";
import type { RejectionCounter } from "../../base/core/rejection.js";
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

/** A codec for one set of limits. Several peers of one process can share it. */
export class NativeCodec {
  readonly #writer: NativeFrameWriter;
  readonly #reader: NativeFrameReader;

  constructor(limits: NativeLimits) {
    const records = new NativeRecordCache(limits);
    this.#writer = new NativeFrameWriter(records);
    this.#reader = new NativeFrameReader(limits, new NativeRecordsReader(limits, records));
  }

  /** A frame as a message. */
  encode(frame: Frame): Uint8Array {
    return this.#writer.write(frame);
  }

  /** Decodes a frame. Malformed parts are left out and added to `rejections`. Returns undefined if nothing is left. */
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
