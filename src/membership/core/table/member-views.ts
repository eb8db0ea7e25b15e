// Builds the application's view of members from the table and from this peer's local knowledge of each.

import { GENERATION_EPOCH_MS } from "../../../base/core/members/own-record.js";
import type { PeerInfo, PeerMetadata } from "../../../base/core/members/record.js";
import {
  AVAILABLE,
  type Availability,
  CAPABILITIES_KEY,
  OWN_KEYS,
  readAvailability,
} from "./availability.js";
import { compareDetails, type Member, type MemberDetail } from "./member.js";
import { MANY_KEYS, type MemberRecord } from "./member-record.js";
import type { MembershipTable } from "./membership-table.js";
import type { PeerStatistics } from "./peer-statistics.js";
import type { TableEntry } from "./table-entry.js";

/** Converts table entries into the member objects that applications see. */
export class MemberViews {
  readonly #table: MembershipTable;
  readonly #peerStatistics: PeerStatistics;
  #others: { readonly listVersion: number; readonly addresses: readonly string[] } | undefined;

  constructor(table: MembershipTable, peerStatistics: PeerStatistics) {
    this.#table = table;
    this.#peerStatistics = peerStatistics;
  }

  /** This peer as its own member list shows it. */
  get self(): Member {
    return memberOf(this.#table.own, "live");
  }

  /** Yields the live members, starting with this peer. With "all", it also yields failed and left members. */
  *members(include: "live" | "all"): Generator<Member> {
    yield this.self;
    const own = this.#table.own.address;
    for (const entry of this.#table.entries()) {
      const status = statusOf(entry);
      if (entry.address === own || status === undefined) continue;
      if (status === "live" || include === "all") yield memberOf(entry.record, status);
    }
  }

  /** The details of every member. `wallOffsetMs` converts our monotonic times to wall-clock times. */
  details(wallOffsetMs: number): MemberDetail[] {
    const details: MemberDetail[] = [];
    for (const entry of this.#table.entries()) {
      const detail = this.#detailOf(entry, wallOffsetMs);
      if (detail !== undefined) details.push(detail);
    }
    return details.sort(compareDetails);
  }

  detail(address: string, wallOffsetMs: number): MemberDetail | undefined {
    const entry = this.#table.get(address);
    return entry === undefined ? undefined : this.#detailOf(entry, wallOffsetMs);
  }

  /** The addresses of a member's watchers; empty if it is not listed. */
  watchersOf(address: string): readonly string[] {
    const entry = this.#table.live(address);
    if (entry === undefined) return [];
    return [...this.#table.neighboursOf(entry)].sort();
  }

  /**
   * The addresses of the other members whose record is live. Cached until `listVersion` changes, because a busy peer
   * needs them repeatedly.
   */
  liveOthers(): readonly string[] {
    const table = this.#table;
    if (this.#others?.listVersion !== table.listVersion) {
      const addresses: string[] = [];
      for (const { address, record } of table.entries()) {
        if (record.status === "live" && address !== table.own.address) addresses.push(address);
      }
      this.#others = { listVersion: table.listVersion, addresses };
    }
    return this.#others.addresses;
  }

  #detailOf(entry: TableEntry, wallOffsetMs: number): MemberDetail | undefined {
    const { address, record, isSuspected, lastMetadata } = entry;
    const isSelf = address === this.#table.own.address;
    const status = isSelf ? "live" : statusOf(entry);
    if (status === undefined) return undefined;
    const { knownSinceMs, changedAtMs, roundTripMs } = this.#peerStatistics.of(address);
    // The fields are listed one by one because spreading a `Member` would cost more than everything else here, and a
    // list can have thousands of members.
    return {
      address,
      info: infoOf(lastMetadata === undefined ? record : { ...record, metadata: lastMetadata }),
      status,
      ...availabilityOf(record),
      version: record.version,
      isSelf,
      dialect: "native",
      isSuspected: isSuspected && status === "live",
      startedAtMs: GENERATION_EPOCH_MS + record.generation,
      incarnation: record.incarnation,
      knownSinceMs: Math.round(knownSinceMs + wallOffsetMs),
      changedAtMs: Math.round(changedAtMs + wallOffsetMs),
      roundTripMs,
    };
  }
}

/** True for the record of a live or dead member, and false once the member is forgotten. */
export function isMember(record: MemberRecord | undefined): boolean {
  return record !== undefined && record.status !== "forgotten";
}

/** A member's status as this peer sees it; undefined once the member is forgotten. */
function statusOf({ record, isUnreachable }: TableEntry): Member["status"] | undefined {
  if (record.status === "forgotten") return undefined;
  return isUnreachable && record.status === "live" ? "failed" : record.status;
}

/** Builds the immutable `Member` that applications see from a record. */
export function memberOf(record: MemberRecord, status: Member["status"]): Member {
  const { address, version } = record;
  const startedAtMs = GENERATION_EPOCH_MS + record.generation;
  return { address, info: infoOf(record), status, ...availabilityOf(record), version, startedAtMs };
}

/**
 * Caches a member's lifecycle phase and health, which are read from its metadata. Only metadata with many keys is
 * cached, because such metadata is stored as bytes and would otherwise be decoded on each access.
 */
const KNOWN = new WeakMap<MemberRecord["metadata"], Availability>();

function availabilityOf({ metadata }: MemberRecord): Availability {
  if (metadata.size === 0) return AVAILABLE;
  const known = metadata.size < MANY_KEYS ? undefined : KNOWN.get(metadata);
  if (known !== undefined) return known;
  const read = readAvailability((key) => metadata.get(key)?.value);
  if (metadata.size >= MANY_KEYS) KNOWN.set(metadata, read);
  return read;
}

function infoOf({ name, metadata }: MemberRecord): PeerInfo {
  if (metadata.size === (metadata.has(CAPABILITIES_KEY) ? 1 : 0)) return { name };
  if (metadata.size < MANY_KEYS) {
    const values = valuesOf(metadata);
    return Object.keys(values).length === 0 ? { name } : { name, metadata: values };
  }
  // Decode lazily: applications keep lists and events for a long time, and rarely read all the metadata.
  return {
    name,
    get metadata() {
      return valuesOf(metadata);
    },
  };
}

function valuesOf(metadata: MemberRecord["metadata"]): PeerMetadata {
  const own = Array.from(metadata).filter(([key]) => !OWN_KEYS.includes(key));
  return Object.fromEntries(own.map(([key, { value }]) => [key, value] as const));
}
