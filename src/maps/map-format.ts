// The format of the map file. Every later release must open it: see test/released/maps-1.bin.
//
//   "GOSSIPMAPS", the version as four bytes (lowest first), protobuf fields, the SHA-256 of all that precedes it
//
// Field 1 is the cluster's name. Field 5 repeats: a page of a map, as `SharedMap` in proto/gossip/v1/gossip.proto.

import { createHash } from "node:crypto";
import { thrownText } from "../base/core/thrown.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import { type MapDelta, type MapFrame, pagesOf } from "./core/map-frames.js";
import { MAP_TAG, readMapFrame, writeMapFrame } from "./map-codec.js";

const MAGIC = Buffer.from("GOSSIPMAPS");
const VERSION = 1;
const HEADER_BYTES = MAGIC.length + 4;
const CHECKSUM_BYTES = 32;
const CLUSTER_TAG = 0x0a;

/** The maps of a file, or why it cannot be used, in words that follow the file's name. */
export type MapReading =
  | { readonly type: "maps"; readonly maps: readonly MapDelta[] }
  | { readonly type: "unfit"; readonly fault: string };

/** Encodes one page at a time, so that the event loop runs between the writes. */
export function* writeMaps(maps: readonly MapDelta[], cluster: string): Generator<Uint8Array> {
  const hash = createHash("sha256");
  const writer = new ByteWriter();
  const take = (): Uint8Array => {
    const bytes = writer.kept();
    writer.rewind(0);
    hash.update(bytes);
    return bytes;
  };
  writer.fields(MAGIC);
  writer.fixed32(VERSION);
  writer.text(CLUSTER_TAG, cluster);
  for (const map of maps) {
    for (const page of pagesOf(map)) {
      const start = writer.open(MAP_TAG);
      writeMapFrame(writer, page);
      writer.close(start);
      if (page.hasMore || writer.length > 65_536) yield take();
    }
  }
  yield take();
  yield hash.digest();
}

/** Reads a whole file, or nothing of it. */
export function readMaps(file: Buffer, cluster: string): MapReading {
  const body = file.subarray(0, -CHECKSUM_BYTES);
  if (body.length < HEADER_BYTES || !MAGIC.equals(body.subarray(0, MAGIC.length))) {
    return { type: "unfit", fault: "is not a map file" };
  }
  const version = body.readUInt32LE(MAGIC.length);
  if (version !== VERSION) {
    return { type: "unfit", fault: `has format ${version}, and this release reads ${VERSION}` };
  }
  if (!createHash("sha256").update(body).digest().equals(file.subarray(body.length))) {
    return { type: "unfit", fault: "is damaged: its checksum does not match" };
  }
  try {
    const { owner, maps } = readFields(new ByteReader(body.subarray(HEADER_BYTES)));
    if (owner === cluster) return { type: "maps", maps };
    return { type: "unfit", fault: `belongs to the cluster "${owner}", not to "${cluster}"` };
  } catch (error) {
    return { type: "unfit", fault: `is damaged: ${thrownText(error)}` };
  }
}

function readFields(reader: ByteReader): { owner: string; maps: MapDelta[] } {
  let owner = "";
  const maps: MapDelta[] = [];
  const pages: MapFrame[] = [];
  while (reader.position < reader.bytes.length) {
    const tag = reader.number();
    if (tag === CLUSTER_TAG) owner = reader.text(reader.size());
    else if (tag !== MAP_TAG) reader.skip(tag);
    else {
      const page = readMapFrame(reader, reader.size() + reader.position);
      pages.push(page);
      if (page.hasMore) continue;
      const all = pages.splice(0);
      const heads = all.flatMap((each) => each.heads);
      maps.push({ id: page.id, heads, entries: all.flatMap((each) => each.entries) });
    }
  }
  return { owner, maps };
}
