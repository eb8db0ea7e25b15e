// Member records of the native protocol for tests: simple builders, and fast-check generators that draw from few values
// so that ties are common.

import * as fc from "fast-check";
import type { Random } from "../../src/base/core/random.js";
import {
  deadRecord,
  type MemberRecord,
  type RecordStatus,
} from "../../src/membership/core/table/member-record.js";

/** Returns a distinct member address for each index. */
export function addressOf(index: number): string {
  return `10.${(index >> 16) & 255}.${(index >> 8) & 255}.${index & 255}:7946`;
}

/** Builds a live record, with the fields in `different` overridden. */
export function nativeRecord(
  address: string,
  different: Partial<Omit<MemberRecord, "address" | "metadata">> & {
    readonly metadata?: Readonly<Record<string, string | Uint8Array>>;
  } = {},
): MemberRecord {
  const { metadata = {}, ...rest } = different;
  const version = rest.version ?? 1;
  return {
    address,
    generation: 1_000,
    incarnation: 0,
    version,
    status: "live",
    name: "",
    expiresAt: 0,
    ...rest,
    metadata: new Map(Object.entries(metadata).map(([key, value]) => [key, { value, version }])),
  };
}

/** Generates a member's status, together with the expiry time of its tombstone. */
const lives = fc.oneof(
  fc.constant({ status: "live" as const, expiresAt: 0 }),
  fc.record({
    status: fc.constantFrom<RecordStatus>("failed", "left", "forgotten"),
    expiresAt: fc.constantFrom(100, 110, 120),
  }),
);

/** A fast-check generator of records that all belong to the same member. */
export const recordsOfOne: fc.Arbitrary<MemberRecord> = fc
  .tuple(
    fc.constantFrom(0, 1, 2),
    fc.constantFrom(0, 1, 2),
    fc.constantFrom(0, 1, 2),
    fc.constantFrom("", "a", "ä", '["",[["k","s1"]]]'),
    fc.dictionary(
      fc.constantFrom("k", "l"),
      fc.constantFrom<string | Uint8Array>("", "1", Uint8Array.of(1)),
    ),
    lives,
  )
  .map(([generation, incarnation, version, name, metadata, life]) => {
    const info = { name, metadata: life.status === "live" ? metadata : {} };
    return nativeRecord(addressOf(1), { generation, incarnation, version, ...info, ...life });
  });

/** Returns the record of the same member after a random event: a restart, a failure, a refutation or an update. */
export function changed(record: MemberRecord, random: Random): MemberRecord {
  const { generation, incarnation, version } = record;
  const chance = random();
  if (chance < 0.1) return { ...record, generation: generation + 1, incarnation: 0 };
  if (chance < 0.3) return deadRecord(record, "failed", 100);
  if (chance < 0.5) {
    return { ...record, incarnation: incarnation + 1, status: "live", expiresAt: 0 };
  }
  return { ...record, version: version + 1, name: `name ${version + 1}` };
}
