// Encodes and decodes a peer's report of its links.

import { addressRejection } from "../../base/core/members/address-limits.js";
import type { RejectionCounter } from "../../base/core/rejection.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";
import type { Links } from "../core/links/frames.js";
import type { LinkDetail } from "../core/links/link-details.js";
import { microsecondsOf, millisecondsOf } from "./native-durations.js";
import type { NativeLimits } from "./native-limits.js";
import { LINK_REPORT, LINKS } from "./native-tags.js";

const MAX_UINT32 = 2 ** 32 - 1;
/**
 * Maps the wire number of a link's latest probe result to `isLatestProbeTimely`. An unknown number is read as
 * undefined, meaning that there was no probe.
 */
const PROBES = [undefined, true, false] as const;

/** Writes the entries of a `links` frame, in which a peer describes each of its links. */
export function writeLinks(writer: ByteWriter, links: readonly LinkDetail[]): void {
  for (const link of links) {
    const start = writer.open(LINKS.links);
    writer.text(LINK_REPORT.address, link.address);
    writer.flag(LINK_REPORT.outbound, link.isOutbound);
    writer.flag(LINK_REPORT.neighbour, link.isNeighbour);
    writer.number(LINK_REPORT.roundTripUs, microsecondsOf(link.roundTripMs));
    writer.number(LINK_REPORT.silentForMs, bounded(link.silentForMs));
    writer.number(LINK_REPORT.probe, PROBES.indexOf(link.isLatestProbeTimely));
    writer.close(start);
  }
}

/**
 * Reads a `links` frame, in which a peer describes each of its links. Malformed and excess entries are left out and
 * added to `rejections`.
 */
export function readLinks(
  reader: ByteReader,
  seq: number,
  end: number,
  limits: NativeLimits,
  rejections: RejectionCounter,
): Links {
  const links: LinkDetail[] = [];
  let count = 0;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag !== LINKS.links) {
      reader.skip(tag);
      continue;
    }
    const link = readLink(reader);
    count += 1;
    const reason =
      count > limits.maxRecordsPerFrame
        ? "too-many-records"
        : addressRejection(link.address, limits);
    if (reason === undefined) links.push(link);
    else rejections.add(reason, link.address);
  }
  return { type: "links", seq, links };
}

function readLink(reader: ByteReader): LinkDetail {
  const size = reader.size();
  const end = reader.position + size;
  const fields = new NativeFields(reader, end);
  const link = {
    address: fields.text(LINK_REPORT.address),
    isOutbound: fields.flag(LINK_REPORT.outbound),
    isNeighbour: fields.flag(LINK_REPORT.neighbour),
    roundTripMs: millisecondsOf(fields.uint32(LINK_REPORT.roundTripUs)),
    silentForMs: fields.uint32(LINK_REPORT.silentForMs),
    isLatestProbeTimely: PROBES[fields.number(LINK_REPORT.probe)],
  };
  reader.position = end;
  return link;
}

function bounded(value: number): number {
  return Math.min(MAX_UINT32, Math.max(0, Math.round(value)));
}
