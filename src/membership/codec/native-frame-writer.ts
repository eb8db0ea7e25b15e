// Encodes frames of the native protocol, as proto/gossip/v1/gossip.proto defines them.

import { ByteWriter, varintSize } from "../../base/protobuf/byte-writer.js";
import type { Frame, Hello, Rumors } from "../core/links/frames.js";
import type { Probe, ProbeAnswer, Records } from "../core/replication/exchange-frames.js";
import { deflated } from "./native-deflate.js";
import { writeDurations } from "./native-durations.js";
import { writeLinks } from "./native-links.js";
import { writeHashes, writeIds, writeLanes, writeSymbols } from "./native-packed.js";
import type { NativeRecordCache } from "./native-record-cache.js";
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
  RECORDS,
  RECORDS_REQUEST,
  RUMORS,
  SEQ,
  SILENT_LEGACY_PEER,
  SYMBOLS,
  SYMBOLS_REQUEST,
} from "./native-tags.js";

/** Writes one frame at a time. */
export class NativeFrameWriter {
  readonly #records: NativeRecordCache;
  readonly #writer = new ByteWriter();

  constructor(records: NativeRecordCache) {
    this.#records = records;
  }

  write(frame: Frame): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    if (frame.type === "messages" && frame.data.length > 0) return this.#wrap(frame.data);
    const start = writer.open(FRAME[frame.type]);
    if ("seq" in frame) writer.number(SEQ, frame.seq);
    this.#writeFields(frame);
    writer.close(start);
    return writer.taken();
  }

  /** The sizes of a chunk's two envelopes are known, so the chunk is copied only once. */
  #wrap(data: Uint8Array): Uint8Array {
    const writer = this.#writer;
    writer.number(FRAME.messages, 1 + varintSize(data.length) + data.length);
    writer.number(MESSAGES.data, data.length);
    return writer.takenBefore(data);
  }

  #writeFields(frame: Frame): void {
    const writer = this.#writer;
    switch (frame.type) {
      case "messages":
        return;
      case "hello":
        return writeHello(writer, frame);
      case "probe":
        return writeProbe(writer, frame);
      case "probe-answer":
        return writeProbeAnswer(writer, frame);
      case "symbols-request":
        writer.number(SYMBOLS_REQUEST.from, frame.from);
        return writer.number(SYMBOLS_REQUEST.count, frame.count);
      case "symbols":
        writer.number(SYMBOLS.from, frame.from);
        return writeSymbols(writer, SYMBOLS.symbols, frame.symbols);
      case "records-request":
        writeHashes(writer, RECORDS_REQUEST.hashes, frame.hashes);
        return writer.flag(RECORDS_REQUEST.all, frame.all);
      case "records":
        return this.#writeRecords(frame);
      case "rumors":
        return this.#writeRumors(frame);
      case "indirect-probe":
        writer.text(INDIRECT_PROBE.address, frame.address);
        writer.number(INDIRECT_PROBE.generation, frame.generation);
        return writer.number(INDIRECT_PROBE.qualityCheck, frame.qualityCheck);
      case "indirect-result":
        writer.number(INDIRECT_RESULT.result, PROBE_RESULTS.indexOf(frame.result));
        return writer.number(INDIRECT_RESULT.late, frame.late);
      case "goodbye":
        return writer.text(GOODBYE.reason, frame.reason);
      case "links-request":
        return;
      case "silent-original":
        return writer.text(SILENT_LEGACY_PEER.address, frame.address);
      case "links":
        return writeLinks(writer, frame.links);
    }
  }

  #writeRecords({ records, last }: Records): void {
    const writer = this.#writer;
    const start = writer.length;
    for (const record of records) this.#records.write(writer, RECORDS.records, record);
    const smaller = deflated(writer.since(start));
    if (smaller !== undefined) {
      writer.rewind(start);
      writer.bytes(RECORDS.deflated, smaller);
    }
    writer.flag(RECORDS.last, last);
  }

  #writeRumors({ records, first, unconfirmed, agesMs }: Rumors): void {
    for (const record of records) this.#records.writeSent(this.#writer, RUMORS.records, record);
    this.#writer.flag(RUMORS.first, first);
    this.#writer.flag(RUMORS.unconfirmed, unconfirmed);
    if (agesMs !== undefined) writeDurations(this.#writer, RUMORS.agesUs, agesMs);
  }
}

function writeHello(writer: ByteWriter, hello: Hello): void {
  writer.text(HELLO.cluster, hello.cluster);
  writer.text(HELLO.address, hello.address);
  writer.number(HELLO.generation, hello.generation);
  writer.number(HELLO.minVersion, hello.minVersion);
  writer.number(HELLO.maxVersion, hello.maxVersion);
  for (const address of hello.originals) writer.presentText(HELLO.originals, address);
  writer.number(HELLO.clock, hello.clock);
  writer.number(HELLO.process, hello.process);
  writeIds(writer, HELLO.clusterIds, hello.clusterIds);
  writer.flag(HELLO.merging, hello.isMerging);
  writer.number(HELLO.capabilities, hello.capabilities);
  writer.text(HELLO.release, hello.release);
}

function writeProbe(writer: ByteWriter, { fingerprint }: Probe): void {
  if (fingerprint === undefined) return;
  const start = writer.open(PROBE.fingerprint);
  writeLanes(writer, FINGERPRINT.lanes, fingerprint.lanes);
  writer.number(FINGERPRINT.count, fingerprint.count);
  writer.close(start);
}

function writeProbeAnswer(writer: ByteWriter, { comparison, turnInMs }: ProbeAnswer): void {
  writer.number(PROBE_ANSWER.comparison, COMPARISONS.indexOf(comparison.type));
  if (comparison.type === "different") {
    writeSymbols(writer, PROBE_ANSWER.symbols, comparison.symbols);
  } else if (comparison.type === "busy") {
    for (const address of comparison.addresses) {
      writer.presentText(PROBE_ANSWER.addresses, address);
    }
  }
  writer.number(PROBE_ANSWER.turnInMs, turnInMs ?? 0);
}
