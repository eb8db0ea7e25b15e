// Builds `MemberDetail` values for tests.

import type { MemberDetail } from "../../src/membership/core/table/member.js";

/** Returns the details of a live member, with the fields in `different` overridden. */
export function memberDetail(different: Partial<MemberDetail> = {}): MemberDetail {
  return {
    address: "10.0.0.1:7946",
    info: { name: "a" },
    status: "live",
    phase: "ready",
    health: "serving",
    version: 1,
    isSelf: false,
    dialect: "native",
    isSuspected: false,
    startedAtMs: 1_000,
    incarnation: 0,
    knownSinceMs: 2_000,
    changedAtMs: 3_000,
    roundTripMs: undefined,
    ...different,
  };
}
