// Selects the members to save for the next boot: live ones, and failed ones that may return. Members that left
// or were forgotten are not saved.

import type { KeptMember } from "../discovery/snapshot.js";
import type { MembershipTable } from "./membership-table.js";
import type { WallClock } from "./wall-clock.js";

const MINUTE_MS = 60_000;

/** The members of a table to keep, and for how long each is worth looking for. */
export function* keptOf(
  table: MembershipTable,
  wallClock: WallClock,
  now: number,
): Generator<KeptMember> {
  const nowMs = wallClock.wallMs(now);
  for (const { address, record } of table.entries()) {
    if (address === table.own.address) continue;
    const { status, expiresAt } = record;
    // A live member is kept as long as one that dies now.
    const expiryMinutes = status === "live" ? wallClock.expiry(now) : expiresAt;
    if (status !== "live" && status !== "failed") continue;
    yield { address, remainingMs: expiryMinutes * MINUTE_MS - nowMs };
  }
}
