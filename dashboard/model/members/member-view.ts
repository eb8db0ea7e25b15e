// A member for display: plain values, with times in milliseconds.

import { type Duration, type Timestamp, timestampMs } from "@bufbuild/protobuf/wkt";
import type {
  Info,
  Member,
  MetadataValue,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { Dialect } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { isPresent, type Phase, phaseFrom, type Status, statusFrom } from "./status.js";

/** One key of a member's metadata, with its value. The dashboard can edit only text values. */
export interface MetadataEntry {
  readonly key: string;
  readonly value: string;
  readonly isText: boolean;
}

/** A member, ready to be shown. */
export interface MemberView {
  readonly address: string;
  readonly name: string;
  /**
   * The member's name, or its address if it has no name. The member table adds the port or address to a title that
   * several members share.
   */
  readonly title: string;
  readonly metadata: readonly MetadataEntry[];
  readonly status: Status;
  /** The member's phase: joining, ready or cordoned. Undefined for a dead member. */
  readonly phase: Phase | undefined;
  /** "serving", "degraded" or "not-serving". */
  readonly health: string;
  /** The reason for the member's health or phase, such as the output of its health check. */
  readonly reason: string;
  readonly isSelf: boolean;
  readonly isLegacy: boolean;
  readonly startedAtMs: number | undefined;
  readonly incarnation: number;
  readonly version: number;
  readonly knownSinceMs: number | undefined;
  readonly changedAtMs: number | undefined;
  /** The latest round-trip time to the member. Undefined if none was measured, or if the member is dead. */
  readonly roundTripMs: number | undefined;
  /** The searchable text, in lower case. */
  readonly searchText: string;
}

/** Converts a member message for display. */
export function memberView(member: Member): MemberView {
  const name = member.info?.name ?? "";
  const metadata = metadataEntries(member.info);
  const values = metadata.map((entry) => `${entry.key}=${entry.value}`);
  const status = statusFrom(member.status);
  const isThere = isPresent(status);
  return {
    address: member.address,
    name,
    title: name === "" ? member.address : name,
    metadata,
    status,
    phase: isThere ? phaseFrom(member.phase) : undefined,
    health: member.health === "" ? "serving" : member.health,
    reason: member.reason,
    isSelf: member.isSelf,
    isLegacy: member.dialect === Dialect.SEED,
    startedAtMs: epochMs(member.startedAt),
    incarnation: member.incarnation,
    version: member.version,
    knownSinceMs: epochMs(member.knownSince),
    changedAtMs: epochMs(member.changedAt),
    roundTripMs: isThere ? lengthMs(member.roundTrip) : undefined,
    searchText: [member.address, name, ...values].join("\n").toLowerCase(),
  };
}

/** An info's metadata, sorted by key. */
function metadataEntries(info: Info | undefined): MetadataEntry[] {
  return Object.entries(info?.metadata ?? {})
    .map(([key, value]) => metadataEntry(key, value))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

function metadataEntry(key: string, value: MetadataValue): MetadataEntry {
  switch (value.kind.case) {
    case "text":
      return { key, value: value.kind.value, isText: true };
    case "data":
      return { key, value: `${value.kind.value.length} bytes`, isText: false };
    case undefined:
      return { key, value: "", isText: true };
    default:
      value.kind satisfies never;
      return { key, value: "", isText: false };
  }
}

/** Milliseconds since 1970, or undefined if the field is unset. */
export function epochMs(at: Timestamp | undefined): number | undefined {
  return at === undefined ? undefined : timestampMs(at);
}

/** Milliseconds with fractions, or undefined if the field is unset. */
export function lengthMs(length: Duration | undefined): number | undefined {
  return length === undefined ? undefined : Number(length.seconds) * 1_000 + length.nanos / 1e6;
}
