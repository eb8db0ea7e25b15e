// Decodes and validates frames of the native protocol, so that the rest of the code can rely on frames being
// well-formed.

import { addressRejection } from "../../base/core/members/address-limits.js";
import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import type { RejectionCounter } from "../../base/core/rejection.js";
import type { Inflation } from "../../base/core/throttling/caller-accounts.js";
import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";
import type {
  Frame,
  Hello,
  IndirectProbe,
  IndirectResult,
  Messages,
  SilentLegacyPeer,
} from "../core/links/frames.js";
import type {
  Comparison,
  Probe,
  ProbeAnswer,
  RecordsRequest,
  Symbols,
  SymbolsRequest,
} from "../core/replication/exchange-frames.js";
import type { NativeLimits } from "./native-limits.js";
import { readLinks } from "./native-links.js";
import { readHashes, readIds, readLanes, readSymbols } from "./native-packed.js";
import type { NativeRecordsReader } from "./native-records-reader.js";
import {
  COMPARISONS,
  FINGERPRINT,
  FRAME,
  GOODBYE,
  HELLO,
  INDIRECT_PROBE,
  INDIRECT_RESULT,
  MESSAGES,
  PROBE,
  PROBE_ANSWER,
  PROBE_RESULTS,
  RECORDS_REQUEST,
  SEQ,
  SILENT_LEGACY_PEER,
  SYMBOLS,
  SYMBOLS_REQUEST,
} from "./native-tags.js";

const NOTHING = new Uint8Array(0);
const KIND_TAGS: ReadonlySet<number> = new Set(Object.values(FRAME));

/** Decodes frames, and enforces the given limits. */
export class NativeFrameReader {
  readonly #limits: NativeLimits;
  readonly #records: NativeRecordsReader;

  constructor(limits: NativeLimits, records: NativeRecordsReader) {
    this.#limits = limits;
    this.#records = records;
  }

  /** Decodes a frame. Returns undefined, and adds a rejection, if it is malformed. Throws if it is not protobuf. */
  read(message: Uint8Array, rejections: RejectionCounter, inflation: Inflation): Frame | undefined {
    const reader = new ByteReader(message);
    let kind = 0;
    let start = 0;
    let end = 0;
    while (reader.position < message.length) {
      const tag = reader.number();
      if (KIND_TAGS.has(tag)) {
        const size = reader.size();
        kind = tag;
        start = reader.position;
        end = start + size;
        reader.position = end;
      } else {
        reader.skip(tag);
      }
    }
    reader.position = start;
    if (kind === FRAME.messages) return readMessages(reader, end);
    if (kind === FRAME.records) {
      return this.#records.readRecords(reader, end, rejections, inflation);
    }
    return this.#readKind(kind, reader, end, rejections);
  }

  #readKind(
    kind: number,
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
  ): Frame | undefined {
    if (kind === FRAME.rumors) return this.#records.readRumors(reader, end, rejections);
    const start = reader.position;
    const fields = new NativeFields(reader, end);
    switch (kind) {
      case FRAME.hello:
        return this.#checked(
          readHello(
            fields,
            readIds(reader, fields.begin(HELLO.clusterIds)),
            this.#legacyPeersIn(reader, start, end, rejections),
          ),
          rejections,
        );
      case FRAME.probe:
        return readProbe(reader, fields);
      case FRAME["probe-answer"]:
        return this.#readProbeAnswer(reader, fields, start, end, rejections);
      case FRAME["symbols-request"]:
        return readSymbolsRequest(fields);
      case FRAME.symbols:
        return readSymbolsFrame(reader, fields);
      case FRAME["records-request"]:
        return readRecordsRequest(reader, fields);
      case FRAME["indirect-probe"]:
        return this.#checked(readIndirectProbe(fields), rejections);
      case FRAME["indirect-result"]:
        return readIndirectResult(fields, rejections);
      case FRAME.goodbye:
        return { type: "goodbye", reason: fields.text(GOODBYE.reason) };
      case FRAME["links-request"]:
        return { type: "links-request", seq: fields.uint32(SEQ) };
      case FRAME["silent-original"]:
        return this.#readSilentLegacyPeer(fields, rejections);
      case FRAME.links:
        reader.position = start;
        return readLinks(reader, fields.uint32(SEQ), end, this.#limits, rejections);
      default:
        rejections.add("frame-unknown", "an unknown kind of frame");
        return undefined;
    }
  }

  #legacyPeersIn(
    reader: ByteReader,
    start: number,
    end: number,
    rejections: RejectionCounter,
  ): string[] {
    reader.position = start;
    return this.#readAddresses(HELLO.originals, reader, end, rejections);
  }

  /** Validates the address and generation in a frame. Returns undefined, and adds a rejection, if either is bad. */
  #checked<Kind extends Hello | IndirectProbe>(
    frame: Kind,
    rejections: RejectionCounter,
  ): Kind | undefined {
    const { address, generation } = frame;
    // Do not check `allowedAddresses` here. A hello from a disallowed address is refused later, where the refusal can
    // state its reason.
    const { maxAddressLength } = this.#limits;
    const reason = addressRejection(address, { maxAddressLength });
    if (reason === undefined && Number.isSafeInteger(generation)) return frame;
    rejections.add(reason ?? "generation-out-of-range", address);
    return undefined;
  }

  #readSilentLegacyPeer(
    fields: NativeFields,
    rejections: RejectionCounter,
  ): SilentLegacyPeer | undefined {
    const address = fields.text(SILENT_LEGACY_PEER.address);
    const reason = addressRejection(address, this.#limits);
    if (reason === undefined) return { type: "silent-original", address };
    rejections.add(reason, address);
    return undefined;
  }

  #readProbeAnswer(
    reader: ByteReader,
    fields: NativeFields,
    start: number,
    end: number,
    rejections: RejectionCounter,
  ): ProbeAnswer | undefined {
    const type = COMPARISONS[fields.number(PROBE_ANSWER.comparison)];
    const seq = fields.uint32(SEQ);
    const turnInMs = fields.uint32(PROBE_ANSWER.turnInMs) || undefined;
    const answer = (comparison: Comparison): ProbeAnswer => {
      return { type: "probe-answer", seq, comparison, turnInMs };
    };
    if (type === "different") return answer({ type, symbols: symbolsIn(reader, fields) });
    if (type === "busy") {
      reader.position = start;
      const { addresses: tag } = PROBE_ANSWER;
      return answer({ type, addresses: this.#readAddresses(tag, reader, end, rejections) });
    }
    if (type !== undefined) return answer({ type });
    rejections.add("frame-unknown", "an unknown comparison");
    return undefined;
  }

  /**
   * Reads the addresses in the repeated field with the tag `wanted`. Malformed and excess addresses are left out and
   * added to `rejections`.
   */
  #readAddresses(
    wanted: number,
    reader: ByteReader,
    end: number,
    rejections: RejectionCounter,
  ): string[] {
    const addresses: string[] = [];
    let count = 0;
    while (reader.position < end) {
      const tag = reader.number();
      if (tag !== wanted) {
        reader.skip(tag);
        continue;
      }
      const address = reader.text(reader.size());
      count += 1;
      const reason =
        count > this.#limits.maxRecordsPerFrame
          ? "too-many-records"
          : addressRejection(address, this.#limits);
      if (reason === undefined) addresses.push(address);
      else rejections.add(reason, address);
    }
    return addresses;
  }
}

function readHello(
  fields: NativeFields,
  clusterIds: readonly number[],
  originals: readonly string[],
): Hello {
  return {
    type: "hello",
    cluster: fields.text(HELLO.cluster),
    address: fields.text(HELLO.address),
    generation: fields.number(HELLO.generation),
    minVersion: fields.uint32(HELLO.minVersion),
    maxVersion: fields.uint32(HELLO.maxVersion),
    originals,
    clock: fields.number(HELLO.clock),
    process: fields.number(HELLO.process),
    clusterIds,
    isMerging: fields.flag(HELLO.merging),
    capabilities: fields.uint32(HELLO.capabilities),
    release: fields.text(HELLO.release),
  };
}

function readProbe(reader: ByteReader, fields: NativeFields): Probe {
  const seq = fields.uint32(SEQ);
  const end = fields.begin(PROBE.fingerprint);
  const fingerprint = end === undefined ? undefined : readFingerprint(reader, end);
  return { type: "probe", seq, fingerprint };
}

function readFingerprint(reader: ByteReader, end: number): Fingerprint {
  const fields = new NativeFields(reader, end);
  const lanesEnd = fields.begin(FINGERPRINT.lanes);
  if (lanesEnd === undefined) throw new Error("A fingerprint has no lanes.");
  return { lanes: readLanes(reader, lanesEnd), count: fields.uint32(FINGERPRINT.count) };
}

function readSymbolsRequest(fields: NativeFields): SymbolsRequest {
  const from = fields.uint32(SYMBOLS_REQUEST.from);
  const count = fields.uint32(SYMBOLS_REQUEST.count);
  return { type: "symbols-request", seq: fields.uint32(SEQ), from, count };
}

function readSymbolsFrame(reader: ByteReader, fields: NativeFields): Symbols {
  const from = fields.uint32(SYMBOLS.from);
  return { type: "symbols", seq: fields.uint32(SEQ), from, symbols: symbolsIn(reader, fields) };
}

/**
 * Reads the coded symbols of a sketch, from which the difference between two member lists is decoded. `probe-answer`
 * and `symbols` frames use the same field number for them.
 */
function symbolsIn(reader: ByteReader, fields: NativeFields): Symbols["symbols"] {
  const end = fields.begin(SYMBOLS.symbols);
  return end === undefined ? [] : readSymbols(reader, end);
}

function readRecordsRequest(reader: ByteReader, fields: NativeFields): RecordsRequest {
  const end = fields.begin(RECORDS_REQUEST.hashes);
  const hashes = end === undefined ? [] : readHashes(reader, end);
  const all = fields.flag(RECORDS_REQUEST.all);
  return { type: "records-request", seq: fields.uint32(SEQ), hashes, all };
}

function readIndirectProbe(fields: NativeFields): IndirectProbe {
  return {
    type: "indirect-probe",
    seq: fields.uint32(SEQ),
    address: fields.text(INDIRECT_PROBE.address),
    generation: fields.number(INDIRECT_PROBE.generation),
    qualityCheck: fields.uint32(INDIRECT_PROBE.qualityCheck),
  };
}

function readMessages(reader: ByteReader, end: number): Messages {
  const { buffer, byteOffset } = reader.bytes;
  let data: Uint8Array = NOTHING;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag !== MESSAGES.data) {
      reader.skip(tag);
      continue;
    }
    const size = reader.size();
    // Create a plain Uint8Array view, even if the input is a Buffer. No copy is needed, because the message codec
    // copies whatever it keeps.
    data = new Uint8Array(buffer, byteOffset + reader.position, size);
    reader.position += size;
  }
  reader.expectEnd(end);
  return { type: "messages", data };
}

function readIndirectResult(
  fields: NativeFields,
  rejections: RejectionCounter,
): IndirectResult | undefined {
  const result = PROBE_RESULTS[fields.number(INDIRECT_RESULT.result)];
  const late = fields.uint32(INDIRECT_RESULT.late);
  if (result !== undefined)
    return { type: "indirect-result", seq: fields.uint32(SEQ), result, late };
  rejections.add("frame-unknown", "an unknown probe result");
  return undefined;
}
