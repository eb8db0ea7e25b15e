// Rules broken: who failed or left, for how long that is remembered, and whom a person has forgotten.

import { rulesOf } from "../rule-mutant.js";

const CALENDAR = "src/core/self/wall-clock.ts";
const TABLE = "src/core/membership/membership-table.ts";
const ABSENCE = "src/core/detection/long-absence.ts";
const CORE = "src/core/node.ts";

export const TOMBSTONES = rulesOf("ALGORITHM", [
  {
    name: "the expiry of tombstones is not rounded",
    rule: "The record holds the expiry, rounded up to ten minutes.",
    file: CALENDAR,
    from: "return sharedExpiry((this.commonMs(now) + retentionMs) / MINUTE_MS);",
    to: "return Math.ceil((this.commonMs(now) + retentionMs) / MINUTE_MS);",
    isInTable: true,
  },
  {
    name: "of two expiries the one that came first stays",
    rule: "The later expiry wins, so peers forget together.",
    file: "src/core/membership/merge.ts",
    from: "  return a.expiresAt - b.expiresAt;\n",
    to: "  return 0;\n",
  },
  {
    name: "an expired tombstone is learnt again",
    rule: "A peer rejects an expired tombstone.",
    file: "src/core/updates/record-admission.ts",
    from: '    if (record.status !== "live" && record.expiresAt <= wallClock.minutes(now)) return false;\n',
    to: "",
  },
  {
    name: "tombstones are kept for ever",
    rule: "A peer keeps failed and left members as **tombstones** for `deadRetentionMs`.",
    file: "src/core/discovery/reconnects.ts",
    from: "    table.forgetExpired(wallClock.minutes(now));\n",
    to: "",
  },
  {
    name: "tombstones are forgotten at once",
    rule: "A peer keeps failed and left members as **tombstones** for `deadRetentionMs`.",
    file: TABLE,
    from: "if (entry.record.expiresAt <= nowMinutes) this.#forget(entry);",
    to: "this.#forget(entry);",
  },
  {
    name: "who heard nobody for too long keeps its old list",
    rule: "On the first frame it drops its list and learns the others' list.",
    file: ABSENCE,
    from: "    return isLong;\n",
    to: "    return false;\n",
  },
  {
    name: "who gave up its list looks for nobody who was on it",
    rule: "It dials the members of its old list.",
    file: "src/core/self/self-correction.ts",
    from: "    for (const address of addresses) this.#parts.former.add({ address, remainingMs }, now);\n",
    to: "",
  },
  {
    name: "a list is kept over a sleep that the clock did not count",
    rule: "Time in which the machine slept counts as absence.",
    file: ABSENCE,
    from: "    this.#sleptMs += byMs;\n",
    to: "",
  },
  {
    name: "a list is given up when the clock is set",
    rule: "If half of the earlier links survive, the clock was set and the machine did not sleep.",
    file: ABSENCE,
    from: "      this.#sleptMs = 0;\n      return true;\n",
    to: "      return true;\n",
  },
  {
    name: "who may have slept tells others of its list",
    rule: "Until it knows which happened, the peer shares its list with nobody.",
    file: "src/core/replication/exchanges.ts",
    from: '    if (view.isOutOfDate(now)) return { type: "busy", addresses: [] };\n',
    to: "",
  },
  {
    name: "a forgotten member is dialled",
    rule: "No peer lists or dials a forgotten member.",
    file: TABLE,
    from: 'if (this.get(address)?.record.status === "failed") failed.push(address);',
    to: 'if (this.get(address)?.record.status !== "left") failed.push(address);',
  },
  {
    name: "a forgotten member is on the list of the failed",
    rule: "No peer lists or dials a forgotten member.",
    file: "src/core/membership/member-views.ts",
    from: '  if (record.status === "forgotten") return undefined;\n',
    to: '  if (record.status === "forgotten") return "failed";\n',
  },
  {
    name: "who is forgotten is not told to others",
    rule: "An operator can make the cluster **forget** a failed or left member early (`peer.forget`).",
    file: CORE,
    from: 'this.#parts.updates.tell(deadRecord(record, "forgotten", expiresAt), now);',
    to: 'this.#parts.table.merge(deadRecord(record, "forgotten", expiresAt));',
  },
  {
    name: "who leaves says that it failed",
    rule: "The _status_ is live, failed, left or forgotten",
    file: "src/core/self/leave-announcement.ts",
    from: '{ ...table.own, status: "left",',
    to: '{ ...table.own, status: "failed",',
  },
  {
    name: "a tombstone too many is learnt again",
    rule: "It does not learn them again while it has no room.",
    file: TABLE,
    from: '      if (record.status !== "live" && this.#isExcess(record)) return undefined;\n',
    to: "",
  },
  {
    name: "what is still on its way brings a member back whose tombstone is forgotten",
    rule: "Records still in flight do not revive a member.",
    file: "src/core/updates/newcomers.ts",
    from: "isSilent || this.#dead.isBeforeEnd(record)",
    to: "isSilent",
  },
  {
    name: "who asks about one that left, and is forgotten, is told nothing",
    rule: "For those 30 s, a peer tells anyone who asks that the member left.",
    file: "src/core/detection/detector.ts",
    from: "      if (left !== undefined) this.#context.tellEntry(link, { record: left, isDoubted: false });\n",
    to: "",
  },
  {
    name: "who failed is looked for no more once too many are dead",
    rule: "It keeps looking for evicted members that had answered it before they failed.",
    file: "src/core/membership/table-changes.ts",
    from: "    if (after === undefined && before !== undefined) this.#onForgotten(before);\n",
    to: "",
  },
  {
    name: "a peer that missed a leave is not told of it",
    rule: "answers with the record of the leave.",
    file: "src/core/updates/newcomers.ts",
    from: "    this.#tellOfLeave(record, from);\n",
    to: "",
  },
]);
