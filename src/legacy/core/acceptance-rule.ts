// Decides what to do with a relayed record about a live member: accept it, verify it with the member, or ignore it.

import type { Limits } from "../../base/core/limits.js";
import { mayHaveReplaced } from "../../base/core/members/legacy-versions.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import type { MemberEntry } from "./legacy-entry.js";
import { comparePrecedence } from "./precedence.js";

/**
 * What to do with a relayed member record. `accept`: store it, because it is newer. `check`: dial the member to fetch
 * its record first-hand. `ignore`: the record contains nothing new.
 */
export type Acceptance = "accept" | "check" | "ignore";

/**
 * Judges a record that a third party relayed. Such a record is unverified, so if it may contradict what the member
 * itself reported, the result is `check`.
 */
export function judgeRelayed(entry: MemberEntry, record: PeerRecord, limits: Limits): Acceptance {
  const held = entry.claim.record;
  if (mayHaveReplaced(record, held)) return "check";
  if (record.version < held.version) return "ignore";
  if (record.version === held.version && record.name === held.name) return "ignore";
  if (record.version <= entry.ceiling) return "check";
  if (record.version > limits.maxVersion) return "check";
  if (record.version > held.version + limits.maxVersionJump) return "check";
  const wins = comparePrecedence({ record, source: "relayed" }, entry.claim) > 0;
  return wins ? "accept" : "check";
}
