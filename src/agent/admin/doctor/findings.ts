// Turns the reports that members send about themselves into the findings of `gossip doctor`. Each finding names a
// member, a problem and a remedy.

import type { Timestamp } from "@bufbuild/protobuf/wkt";
import {
  BLOCKED_REASON,
  crashLoopText,
  dialPartners,
  isOneOff,
  type MemberDetail,
  NOTABLE_BLOCKS_MS,
  RECENT_BLOCKS_MS,
  type SelfReport,
} from "gossip/internal/peer.js";
import { timestampOf } from "../common/messages.js";

const SKEW_MS = 1_000;
/**
 * The clock skew at which a finding becomes critical. The hybrid logical clock of topics ignores timestamps that are
 * further ahead than this.
 */
const CRITICAL_SKEW_MS = 60_000;
/** An event loop that is blocked for this long causes a finding. The value equals the default probe timeout. */
const BLOCKED_MS = 500;
const DAY_MS = 86_400_000;
const EXPIRY_MS = 7 * DAY_MS;
export const NEARLY_FULL = 0.8;
const BLOCKED_REMEDY =
  'none if its process was paused; otherwise move long work off the event loop, give it more CPU, or give the library the option detector: "worker"';

/** The outcome of requesting one member's self-report. `sentAt` and `receivedAt` use the agent's clock. */
export type Examination =
  | {
      readonly type: "reported";
      readonly report: SelfReport;
      readonly sentAt: number;
      readonly receivedAt: number;
    }
  | { readonly type: "older" }
  | { readonly type: "silent"; readonly reason: string };

type Reported = Extract<Examination, { type: "reported" }>;
type CrashLoop = NonNullable<SelfReport["crashLoops"]>[number];
type Severity = "warning" | "critical";
type Problem = readonly [
  check: string,
  severity: Severity,
  problem: string,
  remedy: string,
  more?: Pick<Finding, "at" | "harmless">,
];

const HARMLESS = { harmless: true };

const OUTBOUND_ONLY: Problem = [
  "one-way",
  "warning",
  "no member can connect to it, so it works only over the links that it opens",
  "none for a caller on a platform such as Cloud Run; otherwise open its port, and check the address that it advertises",
  HARMLESS,
];

/** One problem that `gossip doctor` reports, with the affected member and a remedy. */
export interface Finding {
  readonly severity: Severity;
  readonly check: string;
  readonly address: string;
  readonly name: string;
  readonly problem: string;
  readonly remedy: string;
  readonly at?: Timestamp;
  /** Whether the finding is about the past, or needs no remedy. It does not fail `gossip check`. */
  readonly harmless?: boolean;
}

/** Information from the agent's own peer that supplements the self-reports. */
interface AgentView {
  /** The members that hold a store. */
  readonly holders: ReadonlySet<string>;
  failureReasonOf(address: string): string | undefined;
}

/**
 * Returns the findings for all members but the one-off members. If the agent's own peer has not joined a cluster, pass
 * the reason as `notJoined`.
 */
export function findingsOf(
  listed: readonly MemberDetail[],
  examined: ReadonlyMap<string, Examination>,
  notJoined?: string,
  { holders, failureReasonOf }: AgentView = {
    holders: new Set(),
    failureReasonOf: () => undefined,
  },
): Finding[] {
  const members = listed.filter(({ info }) => !isOneOff(info));
  const reports = new Map<string, Reported>();
  for (const [address, each] of examined) if (each.type === "reported") reports.set(address, each);
  const live = new Map(
    members.filter(({ status }) => status === "live").map((m) => [m.address, m]),
  );
  const clock = medianClock([...reports.values()]);
  const version = commonest(Array.from(reports.values(), ({ report }) => report.version));
  const keys = commonest(Array.from(reports.values(), ({ report }) => keysText(report)));
  const loops = longestCrashLoops(reports);
  const outboundOnly = outboundOnlyMembers(reports, [...live.keys()].sort(), holders);
  const dialable = new Map([...live].filter(([address]) => !outboundOnly.has(address)));
  return members.flatMap((member) => {
    const { address, info, isSelf } = member;
    const examination = live.has(address) ? examined.get(address) : undefined;
    const problems = [
      ...crashProblems(member, loops.get(address), failureReasonOf),
      ...healthProblems(member),
    ];
    if (outboundOnly.has(address)) problems.push(OUTBOUND_ONLY);
    if (isSelf && notJoined !== undefined) {
      problems.push(["joined", "critical", notJoined, "see gossip members for each seed's answer"]);
    } else if (examination?.type === "reported" && examination.report.seeking !== undefined) {
      const problem = `it cannot reach its seeds, and still waits: ${examination.report.seeking}`;
      problems.push(["joined", "critical", problem, "check its seeds, its keys and the network"]);
    }
    if (examination?.type === "reported") {
      problems.push(
        ...reachProblems(address, reports, dialable),
        ...clockProblems(examination, clock),
        ...blockProblems(examination.report),
        ...ownProblems(examination.report),
        ...warningProblems(examination.report, dialable),
        ...settingProblems(examination.report, keys),
      );
    }
    if (examination !== undefined) problems.push(...answerProblems(examination, version));
    return problems.map(([check, severity, problem, remedy, more]) => {
      return { severity, check, address, name: info.name, problem, remedy, ...more };
    });
  });
}

/**
 * Returns the longest reported crash loop for each address. Reports differ, because a member that has run for longer
 * has observed more crashes.
 */
function longestCrashLoops(reports: ReadonlyMap<string, Reported>): Map<string, CrashLoop> {
  const loops = [...reports.values()].flatMap(({ report }) => report.crashLoops ?? []);
  return new Map(loops.sort((a, b) => a.crashes - b.crashes).map((loop) => [loop.address, loop]));
}

function* crashProblems(
  { address, status, changedAtMs }: MemberDetail,
  loop: CrashLoop | undefined,
  failureReasonOf: AgentView["failureReasonOf"],
): Generator<Problem> {
  if (loop !== undefined) {
    const remedy =
      "see its log and its exit code for why it ends; this finding ends 15 minutes after the last crash";
    yield ["crash-loop", "critical", `it ${crashLoopText(loop)}`, remedy];
  } else if (status === "failed") {
    const reason = failureReasonOf(address);
    const problem = reason === undefined ? "it has failed" : `it has failed (${reason})`;
    const usual = `none if your platform has replaced it; otherwise start it again. This finding ends after a day, or with gossip forget ${address}`;
    const ifSilent =
      ". If it still runs, see its log for a blocked event loop, and check its network";
    const remedy = reason?.includes("answer") ? usual + ifSilent : usual;
    // A backup that is still missing has its own finding.
    yield ["failed", "warning", problem, remedy, { ...HARMLESS, at: timestampOf(changedAtMs) }];
  }
}

function* healthProblems({ status, health, reason }: MemberDetail): Generator<Problem> {
  if (status !== "live" || health === "serving") return;
  if (reason === BLOCKED_REASON)
    yield ["event-loop", "critical", reason, "move long work off the event loop"];
  else {
    const problem = reason === undefined ? `it is ${health}` : `it is ${health}: ${reason}`;
    yield ["health", "warning", problem, "repair its service; it gets no work until then"];
  }
}

function* answerProblems(examination: Examination, usual: string | undefined): Generator<Problem> {
  if (examination.type === "silent") {
    const remedy = "check for a blocked event loop, and the network between it and this agent";
    yield ["no-answer", "critical", `it gave no report: ${examination.reason}`, remedy];
  } else if (examination.type === "older") {
    const problem = "it speaks the legacy protocol, and cannot be examined";
    yield ["version", "warning", problem, "upgrade it"];
  } else if (examination.report.version !== usual) {
    const problem = `it runs ${examination.report.version}, and most members run ${usual}`;
    yield ["version", "warning", problem, "finish the upgrade"];
  }
}

/**
 * Returns the members that can dial out but cannot be dialled, as on Cloud Run. Such members do not need to reach each
 * other. Holders of a store must reach each other, so they are never in the result.
 */
function outboundOnlyMembers(
  reports: ReadonlyMap<string, Reported>,
  sorted: readonly string[],
  holders: ReadonlySet<string>,
): Set<string> {
  const fails = (from: string, to: string) => reports.get(from)?.report.unreachable.includes(to);
  const isUndialable = (address: string): boolean => {
    const results = dialPartners(address, sorted).map((from) => fails(from, address));
    return results.includes(true) && !results.includes(false);
  };
  const undialable = new Set([...reports.keys()].filter(isUndialable));
  const dialable = sorted.filter((address) => !undialable.has(address));
  const dialsOut = (address: string): boolean => dialable.some((to) => !fails(address, to));
  return new Set([...undialable].filter((address) => !holders.has(address) && dialsOut(address)));
}

/**
 * Yields the connectivity problems of one member. If two members cannot reach each other in either direction, the
 * problem is yielded for only one of the two.
 */
function* reachProblems(
  address: string,
  reports: ReadonlyMap<string, Reported>,
  dialable: ReadonlyMap<string, MemberDetail>,
): Generator<Problem> {
  for (const other of reports.get(address)?.report.unreachable ?? []) {
    const name = dialable.get(other)?.info.name;
    if (name === undefined) continue;
    const who = name === "" ? other : `${other} (${name})`;
    const isMutual = reports.get(other)?.report.unreachable.includes(address);
    const remedy = `open the firewall and the route, and check that ${other} is the right address to advertise`;
    if (isMutual !== true) {
      const back = isMutual === false ? ", which can connect to it" : "";
      yield ["one-way", "warning", `it cannot connect to ${who}${back}`, remedy];
    } else if (address < other || !dialable.has(address)) {
      yield ["cut", "critical", `it and ${who} cannot connect to each other`, remedy];
    }
  }
}

interface ClockReading {
  readonly offsetMs: number;
  readonly errorMs: number;
}

/** Estimates a member's clock offset as NTP does. The transit time bounds the error. */
function clockOf({ report, sentAt, receivedAt }: Reported): ClockReading {
  const [there, back] = [report.askedAt - sentAt, receivedAt - report.answeredAt];
  return { offsetMs: (there - back) / 2, errorMs: Math.abs(there + back) / 2 };
}

/**
 * Returns the median of the members' clock offsets. With an even number of members, it returns whichever of the two
 * middle offsets is closer to the agent's clock.
 */
function medianClock(reports: readonly Reported[]): ClockReading | undefined {
  const clocks = reports.map(clockOf).sort((a, b) => a.offsetMs - b.offsetMs);
  const middle = clocks.slice((clocks.length - 1) >> 1, (clocks.length >> 1) + 1);
  return middle.sort((a, b) => Math.abs(a.offsetMs) - Math.abs(b.offsetMs))[0];
}

function* clockProblems(reported: Reported, median: ClockReading | undefined): Generator<Problem> {
  if (median === undefined) return;
  const { offsetMs, errorMs } = clockOf(reported);
  const skewMs = offsetMs - median.offsetMs;
  const certainMs = Math.abs(skewMs) - errorMs - median.errorMs;
  if (certainMs < SKEW_MS) return;
  const problem = `its clock is ${(Math.abs(skewMs) / 1_000).toFixed(1)} s ${skewMs > 0 ? "ahead of" : "behind"} the others`;
  yield [
    "clock",
    certainMs < CRITICAL_SKEW_MS ? "warning" : "critical",
    problem,
    "run NTP on its machine",
  ];
}

/**
 * Yields a problem if a member's event loop is blocked, or was blocked for a notable total time in the last minutes.
 * The recent past counts because the loop is rarely blocked at the moment when `gossip doctor` runs.
 */
function* blockProblems({ blockedMs, recentBlocks }: SelfReport): Generator<Problem> {
  const { count = 0, totalMs = 0, longestMs = 0 } = recentBlocks ?? {};
  if (totalMs >= NOTABLE_BLOCKS_MS) {
    const blocks = count > 1 ? `, in ${count} blocks of up to ${longestMs} ms` : "";
    const problem = `its event loop was blocked for ${totalMs} ms of the last ${RECENT_BLOCKS_MS / 60_000} minutes${blocks}`;
    yield ["event-loop", "warning", problem, BLOCKED_REMEDY, HARMLESS];
  } else if (blockedMs >= BLOCKED_MS) {
    const problem = `its event loop was blocked for ${blockedMs} ms`;
    yield ["event-loop", "warning", problem, BLOCKED_REMEDY, HARMLESS];
  }
}

function* ownProblems(report: SelfReport): Generator<Problem> {
  const { certificateExpiresAt = Infinity, answeredAt, queues, exposedAt } = report;
  const leftMs = certificateExpiresAt - answeredAt;
  if (leftMs < EXPIRY_MS) {
    const problem = `its certificate ${leftMs > 0 ? "expires" : "expired"} at ${new Date(certificateExpiresAt).toISOString()}`;
    const remedy = "renew it (gossip certs renew), and reload with SIGHUP or reloadTls";
    yield ["certificate", leftMs < DAY_MS ? "critical" : "warning", problem, remedy];
  }
  for (const [queue, { length, limit }] of Object.entries(queues)) {
    // Ignore the list of dead members: when it is full, it only evicts its oldest entries, which is harmless.
    if (queue === "deadMembers" || limit === 0 || length < NEARLY_FULL * limit) continue;
    const remedy = "raise that limit (option limits, or --limit), or find what fills it";
    yield [
      "limit",
      length < limit ? "warning" : "critical",
      `${queue} is at ${length} of ${limit}`,
      remedy,
    ];
  }
  if (exposedAt !== undefined) {
    const problem = `its links are not encrypted, and ${exposedAt} is a public address`;
    yield [
      "encryption",
      "critical",
      problem,
      "give all members keys (gossip keys generate) or tls",
    ];
  }
  for (const { message, at } of report.losses ?? []) {
    const remedy = "restore what the application cannot rebuild; this finding ends after an hour";
    yield ["lost-state", "warning", message, remedy, { ...HARMLESS, at: timestampOf(at) }];
  }
  if (report.redisRefusals?.length) {
    const problem = `its Redis port has refused ${report.redisRefusals.join(", ")}`;
    const remedy =
      "see its log for each replacement; this finding ends five minutes after the last refusal";
    yield ["redis-refusals", "warning", problem, remedy];
  }
}

function* warningProblems(
  report: SelfReport,
  dialable: ReadonlyMap<string, MemberDetail>,
): Generator<Problem> {
  for (const { problem, remedy, isHarmless, isCritical, unreachable } of report.warningDetails) {
    // Skip warnings about a member that can dial out but cannot be dialled, because that member already has its own
    // finding. A one-off member need not be dialled at all.
    if (unreachable !== undefined && !dialable.has(unreachable)) continue;
    if (isCritical) yield ["stopped", "critical", problem, remedy];
    else yield ["warning", "warning", problem, remedy, isHarmless ? HARMLESS : {}];
  }
}

function* settingProblems(report: SelfReport, usualKeys: string | undefined): Generator<Problem> {
  if (keysText(report) !== usualKeys) {
    const problem = `its keys are ${keysText(report)}, and most members have ${usualKeys}`;
    yield [
      "keys",
      "warning",
      problem,
      "finish this step of the rotation before you begin the next",
    ];
  }
  for (const fault of report.sourceFaults ?? []) {
    yield [
      "seeds",
      "warning",
      `a seed source fails: ${fault}`,
      "repair it, or the member may not join after a restart",
    ];
  }
}

function keysText({ keyIds = [] }: SelfReport): string {
  return `[${keyIds.toSorted().join(", ")}]`;
}

function commonest(values: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort(
    ([a, m], [b, n]) => n - m || b.localeCompare(a, "en", { numeric: true }),
  )[0]?.[0];
}
