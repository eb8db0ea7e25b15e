// The wire format of the legacy protocol: its gRPC methods, and the conversion between the messages of
// proto/gossip.proto and the core's records. Each incoming record is validated here, so the rest of the code can trust
// its form.

import type { RecordLimits } from "../base/core/members/address-limits.js";
import { addressRejection } from "../base/core/members/address-limits.js";
import type { PeerRecord } from "../base/core/members/record.js";
import type { RejectionCounter, RejectionReason } from "../base/core/rejection.js";
import { thrownText } from "../base/core/thrown.js";
import { ByteReader } from "../base/protobuf/byte-reader.js";
import { ByteWriter } from "../base/protobuf/byte-writer.js";
import { utf8Length } from "../base/protobuf/utf8.js";

/** The service of the legacy protocol. */
export const SEED_SERVICE = "GossipService";
/** The gRPC path of the legacy protocol's ping, which checks that a peer is alive. */
export const PING_METHOD: string = `/${SEED_SERVICE}/Ping`;
/** The gRPC path of an exchange, in which two peers swap their whole lists. */
export const SHARE_DATA_METHOD: string = `/${SEED_SERVICE}/ShareData`;

/** The tags of `PeerData`. A tag is the field number times 8, plus the wire type. */
const PEER_DATA = { address: 0x0a, version: 0x10, deleted: 0x18, name: 0x22 } as const;
/** The wire types that start and end a group. Protobuf has deprecated groups, but they may still occur. */
const GROUP = 3;
const GROUP_END = 4;
const MAX_GROUPS_WITHIN = 100;

/** `PingMessage` and `PongMessage` have no fields. */
export const EMPTY_MESSAGE: Uint8Array = new Uint8Array(0);

const WRITER = new ByteWriter();

/** Encodes one record as a `PeerData` message. */
export function encodeRecord(record: PeerRecord): Uint8Array {
  WRITER.reset();
  WRITER.text(PEER_DATA.address, record.address);
  WRITER.number(PEER_DATA.version, record.version);
  WRITER.flag(PEER_DATA.deleted, record.deleted);
  WRITER.text(PEER_DATA.name, record.name);
  if (record.unknownFields !== undefined) WRITER.fields(record.unknownFields);
  return WRITER.kept();
}

/** Decodes and validates one `PeerData` message. If it is malformed, adds a rejection and returns undefined. */
export function decodeRecord(
  message: Uint8Array,
  limits: RecordLimits,
  rejections: RejectionCounter,
): PeerRecord | undefined {
  let data: PeerData;
  try {
    data = readPeerData(message);
  } catch (error) {
    rejections.add("undecodable", thrownText(error));
    return undefined;
  }
  const { record, unknownFields } = data;
  const reason = rejectionOf(record, limits);
  if (reason !== undefined) {
    rejections.add(reason, record.address);
    return undefined;
  }
  if (unknownFields.length === 0) return record;
  // Copy the unknown fields out of the receive buffer, because they are stored with the record.
  const joined = new Uint8Array(Buffer.concat(unknownFields));
  // Unknown fields, which may come from a later release, have the same size limit as a name.
  if (joined.length <= limits.maxNameBytes) return { ...record, unknownFields: joined };
  rejections.add("metadata-too-large", record.address);
  return record;
}

/** A decoded message and its unknown fields. */
interface PeerData {
  readonly record: PeerRecord;
  readonly unknownFields: readonly Uint8Array[];
}

/** Decodes a `PeerData` message without validating its field values. Throws if the bytes are not valid protobuf. */
function readPeerData(message: Uint8Array): PeerData {
  const reader = new ByteReader(message);
  const record = { address: "", version: 0, deleted: false, name: "" };
  const unknownFields: Uint8Array[] = [];
  while (reader.position < message.length) {
    const start = reader.position;
    const tag = reader.uint32();
    switch (tag) {
      case PEER_DATA.address:
        record.address = reader.text(reader.size());
        break;
      case PEER_DATA.version:
        record.version = reader.int32();
        break;
      case PEER_DATA.deleted:
        record.deleted = reader.number() !== 0;
        break;
      case PEER_DATA.name:
        record.name = reader.text(reader.size());
        break;
      default:
        skipField(reader, tag, 0);
        unknownFields.push(message.subarray(start, reader.position));
    }
  }
  return { record, unknownFields };
}

/** Skips a field, which may be a group. */
function skipField(reader: ByteReader, tag: number, groupsAround: number): void {
  if ((tag & 7) !== GROUP) {
    reader.skip(tag);
    return;
  }
  if (tag < 8 || groupsAround === MAX_GROUPS_WITHIN) throw new Error("A group cannot be read.");
  for (;;) {
    const inner = reader.uint32();
    if ((inner & 7) !== GROUP_END) skipField(reader, inner, groupsAround + 1);
    else if (inner >>> 3 === tag >>> 3) return;
    else throw new Error("A group has an end tag but no start tag.");
  }
}

function rejectionOf(record: PeerRecord, limits: RecordLimits): RejectionReason | undefined {
  const reason = addressRejection(record.address, limits);
  if (reason !== undefined) return reason;
  if (record.version < 0) return "version-negative";
  if (utf8Length(record.name) > limits.maxNameBytes) return "name-too-long";
  return undefined;
}
