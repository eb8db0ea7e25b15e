// Selects the members to persist for the next start: live members, and failed members that may return. Members that
// left or were forgotten are not saved, nor are one-off members.

import type { KeptMember } from "../discovery/snapshot.js";
import type { MembershipTable } from "./membership-table.js";
import { isOneOff } from "./one-off.js";
import type { WallClock } from "./wall-clock.js";

const MINUTE_MS = 60_000;

/** Yields the members to persist, each with how long the next process instance should keep trying to reach it. */
export function* keptOf(
  table: MembershipTable,
  wallClock: WallClock,
  now: number,
): Generator<KeptMember> {
  const nowMs = wallClock.wallMs(now);
  for (const { address, record } of table.entries()) {
    if (address === table.own.address || isOneOff(record)) continue;
    const { status, expiresAt } = record;
    // A live member is kept for as long as its tombstone would last if it died now.
    const expiryMinutes = status === "live" ? wallClock.expiry(now) : expiresAt;
    if (status !== "live" && status !== "failed") continue;
    yield { address, remainingMs: expiryMinutes * MINUTE_MS - nowMs };
  }
}
