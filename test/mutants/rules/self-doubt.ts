// Rules broken: a peer doubts itself before others, and how it comes back when others held it as failed.

import { rulesOf } from "../rule-mutant.js";

const DETECTOR = "packages/gossip/src/core/detection/detector.ts";
const HEALTH = "packages/gossip/src/core/detection/local-health.ts";
const ISOLATION = "packages/gossip/src/core/detection/isolation.ts";
const REJOIN_BACKOFF = "packages/gossip/src/core/self/rejoin-backoff.ts";
const SUSPICION = "packages/gossip/src/core/detection/suspicion.ts";
const STANDING = "packages/gossip/src/core/self/refutation.ts";
const TIMING = "packages/gossip/src/core/base/detection-timing.ts";

export const SELF_DOUBT = rulesOf("ALGORITHM", [
  {
    name: "any number of members is suspected at once",
    rule: "A peer suspects at most 64 members.",
    file: DETECTOR,
    from: '    if (this.#suspicions.size >= MANY_SUSPECTS && finding !== "refused") return;\n',
    to: "",
  },
  {
    name: "a verdict needs no proof that the judge can hear",
    rule: "To declare a failure, it needs a timely ack from the last two periods",
    file: ISOLATION,
    from: "    if (this.#provenAtMs >= sinceMs) return true;\n",
    to: "    if (this.#provenAtMs <= now) return true;\n",
  },
  {
    name: "an answer from before a suspicion is proof",
    rule: "It needs that proof throughout the time that counts towards the timeout.",
    file: ISOLATION,
    from: "const sinceMs = Math.max(this.#latelyMs(now), Math.min(startedAtMs, now - 1));",
    to: "const sinceMs = Math.min(this.#latelyMs(now), startedAtMs);",
  },
  {
    name: "time counts also while nobody answers",
    rule: "It needs that proof throughout the time that counts towards the timeout.",
    file: SUSPICION,
    from: "    if (!isSound) this.#soundSinceMs = now;\n    else if (!isConfirmed)",
    to: "    if (!isConfirmed)",
  },
  {
    name: "who hears nobody suspects all",
    rule: "It declares none failed.",
    file: DETECTOR,
    from: "    if (this.#suspicions.size >= FEW_SUSPECTS && isInDoubt) return;\n",
    to: "",
  },
  {
    name: "who hears nobody asks nobody",
    rule: "It suspects at most eight members and asks others.",
    file: SUSPICION,
    from: "    } else isolation.askOthers(now);\n",
    to: "    }\n",
  },
  {
    name: "who hears nobody lists all for ever",
    rule: "Total silence lasts 60 periods",
    file: TIMING,
    from: "isolationMs: 60 * pingPeriodMs,",
    to: "isolationMs: 60_000 * pingPeriodMs,",
  },
  {
    name: "who hears nobody tells all that they have failed",
    rule: "tells nobody of that",
    file: DETECTOR,
    from: "        context.setOutOfReach(address, now);\n",
    to: '        context.declareFailed(address, "silence", true, now);\n',
  },
  {
    name: "with one or two others silence is doubted for as long",
    rule: "eight periods with one or two other members",
    file: ISOLATION,
    from: "const FEW_OTHERS = 2;",
    to: "const FEW_OTHERS = 0;",
  },
  {
    name: "who saw that the fault is its own counts on",
    rule: "Time before the last such sign does not count, unless most watchers confirm.",
    file: SUSPICION,
    from: "    else if (!isConfirmed) this.#soundSinceMs = Math.max(this.#soundSinceMs, isolation.faultAtMs);\n",
    to: "",
  },
  {
    name: "a stall of one's own process is not noticed",
    rule: "The time of the stall does not count.",
    file: "packages/gossip/src/core/self/stalls.ts",
    from: "    if (lateMs < STALL_MS) return;\n",
    to: "    if (lateMs < Number.POSITIVE_INFINITY) return;\n",
    isInTable: true,
  },
  {
    name: "local health does not stretch timeouts",
    rule: "It stretches all timeouts.",
    file: HEALTH,
    from: "    return 1 + this.#score;\n",
    to: "    return 1 + 0 * this.#score;\n",
  },
  {
    name: "local health does not get better",
    rule: "It falls with each timely ack.",
    file: HEALTH,
    from: "    this.#score = Math.max(0, this.#score - 1);\n",
    to: "    this.#score = Math.max(0, this.#score - 0);\n",
  },
  {
    name: "local health does not get worse",
    rule: "It rises with each late ack, each suspect that others reach, and each stall.",
    file: HEALTH,
    from: "    this.#score = Math.min(WORST, this.#score + 1);\n",
    to: "    this.#score = Math.min(WORST, this.#score + 0);\n",
  },
  {
    name: "local health gets worse without end",
    rule: "Local health runs from 0 to 8.",
    file: HEALTH,
    from: "const WORST = 8;",
    to: "const WORST = 1_000_000;",
  },
  {
    name: "who is held as failed accuses others",
    rule: "It reports no failures itself.",
    file: "packages/gossip/src/core/node-parts.ts",
    from: "isAccused: () => this.refutation.isAccused,",
    to: "isAccused: () => false,",
  },
  {
    name: "no refutation",
    rule: "It raises its incarnation once most of its watchers ack in time.",
    file: "packages/gossip/src/core/node-parts.ts",
    from: "setOwn: (record: MemberRecord, now: number) => this.updates.tell(record, now),",
    to: "setOwn: () => {},",
    isInTable: true,
  },
  {
    name: "the accused is not told when it links",
    rule: "A member learns of its own failure from the coordinator, from the first peer that it links to, or in an exchange.",
    file: "packages/gossip/src/core/links/handshake.ts",
    from: 'else if (held !== undefined && held.record.verdict !== "live") {',
    to: 'else if (held !== undefined && held.record.verdict === "forgotten") {',
  },
  {
    name: "the accused is not told by who gave it up",
    rule: "A member learns of its own failure from the coordinator, from the first peer that it links to, or in an exchange.",
    file: "packages/gossip/src/core/membership/table-changes.ts",
    from: "    if (entry !== undefined) this.#parts.updates.tellEntry(link, entry);\n    if (link.isOutbound)",
    to: "    if (link.isOutbound)",
  },
  {
    name: "one answer is enough to come back",
    rule: "It raises its incarnation once most of its watchers ack in time.",
    file: STANDING,
    from: "    if (2 * timely.size > asked.size && this.#rejoinBackoff.onRound(true, now)) this.#rise(now);\n",
    to: "    if (asked.size >= 0 && this.#rejoinBackoff.onRound(true, now)) this.#rise(now);\n",
  },
  {
    name: "who failed time and again comes back at once",
    rule: "each further failure within ten minutes",
    file: REJOIN_BACKOFF,
    from: "    if (repeated === 0) this",
    to: "    if (repeated >= 0) this",
  },
  {
    name: "who missed most answers itself is back at once",
    rule: "the first failure, if most acks came and went",
    file: TIMING,
    from: "export const BAD_LINE_REJOIN_MS = 3_000;",
    to: "export const BAD_LINE_REJOIN_MS = 0;",
  },
  {
    name: "answers of those who were not asked bring the accused back",
    rule: "It raises its incarnation once most of its watchers ack in time.",
    file: STANDING,
    from: "    if (isOpen || asked.has(address)) timely.add(address);\n",
    to: "    timely.add(address);\n",
  },
  {
    name: "who failed once comes back as late as who failed twice",
    rule: "It refutes at once.",
    file: REJOIN_BACKOFF,
    from: "    if (repeated === 0) this",
    to: "    if (repeated < 0) this",
  },
  {
    name: "the way back takes ever longer, without end",
    rule: "10, 20, 40 … 300 s",
    file: TIMING,
    from: "export const MAX_REJOIN_BACKOFF_MS = 300_000;",
    to: "export const MAX_REJOIN_BACKOFF_MS = Number.POSITIVE_INFINITY;",
  },
  {
    name: "failures count for ever",
    rule: "each further failure within ten minutes",
    file: TIMING,
    from: "export const REJOIN_BACKOFF_MEMORY_MS = 10 * 60_000;",
    to: "export const REJOIN_BACKOFF_MEMORY_MS = Number.POSITIVE_INFINITY;",
  },
  {
    name: "what one watcher says is a failure",
    rule: "Two of the member's watchers hold it as failed and say so.",
    file: STANDING,
    from: "const MANY_HOLD = 2;",
    to: "const MANY_HOLD = 1;",
  },
  {
    name: "a failure that the accused saw itself does not count",
    rule: "the member saw the failure itself",
    file: STANDING,
    from: "    if (this.#isInTrouble(now)) this.#count(now);\n",
    to: "",
  },
  {
    name: "one silent member has a peer take itself for troubled",
    rule: "Of the members that it probed in the last fifteen seconds, most, and at least three, missed most of those probes.",
    file: STANDING,
    from: "const FEW_SILENT = 3;",
    to: "const FEW_SILENT = 1;",
  },
]);
