// Collects the members' self-reports for `gossip doctor`.

import { create } from "@bufbuild/protobuf";
import {
  DIAGNOSIS_QUESTION,
  GossipError,
  isOneOff,
  type MemberDetail,
  type Peer,
  thrownText,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import {
  type DiagnoseResponse,
  DiagnoseResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { isWithoutHandler, MAX_EXAMINED, NUMBER } from "../cluster/member-reports.js";
import { listStores } from "../stores/store-list.js";
import { type Examination, findingsOf } from "./findings.js";
import type { ReportingMember } from "./reporting-members.js";
import { risksOf } from "./risks.js";
import { setupNotes } from "./setup-notes.js";
import { survivalOf } from "./survival.js";
import { survivalText } from "./verdict-text.js";
import { capacityFindings, memoryLimitsOf, workFindings } from "./work-findings.js";

const MAX_AT_ONCE = 128;
const TIMEOUT_MS = 12_000;

const TEXT = v.pipe(v.string(), v.maxLength(1_000));
const TEXTS = v.pipe(v.array(TEXT), v.maxLength(1_000));
const SETUP = v.object({
  ...v.entriesFromList(
    ["isChecked", "isAgent", "hasSeeds", "hasGoneAlone", "hasDataDir"],
    v.boolean(),
  ),
  failedChecks: v.pipe(
    v.array(v.object({ check: TEXT, problem: TEXT, remedy: TEXT })),
    v.maxLength(100),
  ),
  machineId: v.optional(TEXT),
  arbiter: v.optional(TEXT),
  backedStores: TEXTS,
  skipsSuccessorWait: v.optional(v.boolean()),
  ignoredChecks: TEXTS,
  calledStores: TEXTS,
});
const WARNING = v.object({
  problem: TEXT,
  remedy: TEXT,
  isHarmless: v.optional(v.boolean()),
  isCritical: v.optional(v.boolean()),
  unreachable: v.optional(TEXT),
});
const REPORT = v.object({
  version: TEXT,
  askedAt: NUMBER,
  answeredAt: NUMBER,
  blockedMs: NUMBER,
  recentBlocks: v.optional(v.object({ count: NUMBER, totalMs: NUMBER, longestMs: NUMBER })),
  crashLoops: v.optional(
    v.pipe(
      v.array(v.object({ address: TEXT, crashes: NUMBER, spanMs: NUMBER })),
      v.maxLength(1_000),
    ),
  ),
  unreachable: TEXTS,
  exposedAt: v.optional(TEXT),
  certificateExpiresAt: v.optional(NUMBER),
  keyIds: v.optional(TEXTS),
  sourceFaults: v.optional(TEXTS),
  queues: v.record(TEXT, v.object({ length: v.number(), limit: v.number() })),
  warningDetails: v.pipe(v.array(WARNING), v.maxLength(1_000)),
  seeking: v.optional(TEXT),
  setup: SETUP,
  redisRefusals: v.optional(TEXTS),
  losses: v.optional(v.pipe(v.array(v.object({ message: TEXT, at: NUMBER })), v.maxLength(100))),
});

/** Runs the checks of `gossip doctor` on the peer's cluster. Concurrent callers share the result of one run. */
export class Diagnosis {
  readonly #peer: Peer;
  #running: Promise<DiagnoseResponse> | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  run(): Promise<DiagnoseResponse> {
    this.#running ??= this.#examineAll().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #examineAll(): Promise<DiagnoseResponse> {
    const live = this.#liveMembers();
    const before = workFindings(this.#peer);
    const examined = new Map<string, Examination>();
    const [{ stores }] = await Promise.all([
      listStores(this.#peer),
      this.#examineEach(live.slice(0, MAX_EXAMINED), examined),
    ]);
    // Request a report again from each member that rejoined during the diagnosis and has not reported. A member with a
    // blocked event loop is often declared failed and then rejoins, and only its own report shows the cause.
    const incarnations = new Map(live.map(({ address, incarnation }) => [address, incarnation]));
    const returned = this.#liveMembers().filter(
      ({ address, incarnation }) =>
        incarnation > (incarnations.get(address) ?? 0) &&
        examined.get(address)?.type !== "reported",
    );
    await this.#examineEach(returned.slice(0, MAX_AT_ONCE), examined);
    const notJoined = this.#peer.health().reason;
    const findings = findingsOf(this.#peer.details(), examined, notJoined, {
      holders: new Set(stores.flatMap(({ holders }) => holders)),
      failureReasonOf: (address) => this.#failureReasonOf(address),
    });
    const reporting = this.#reportingMembers(examined);
    const latest = new Map(this.#peer.storeStats().map((stats) => [stats.name, stats]));
    const survivals = stores.map((store) => {
      const { shardsWithoutBackup } = latest.get(store.name) ?? store;
      return survivalOf({ ...store, shardsWithoutBackup }, reporting);
    });
    const risks = risksOf(reporting, stores, this.#peer.runtime.setup.checks?.ignored);
    for (const [subject, finding] of workFindings(this.#peer, survivals)) {
      // A fault that began during the examination may only be a move in progress.
      if (before.has(subject)) findings.push(finding);
      else if (!finding.harmless) risks.push({ ...finding, severity: "note" });
    }
    findings.push(...capacityFindings(this.#peer, stores));
    findings.sort((a, b) => a.severity.localeCompare(b.severity));
    const verdicts = survivals.map(({ store, oneCrash, stopOfAll, backed }) => ({
      store,
      oneCrash,
      stopOfAll,
      ...(backed && { backed }),
      text: survivalText({ store, oneCrash, stopOfAll, backed }),
    }));
    return create(DiagnoseResponseSchema, {
      findings,
      members: new Set([...incarnations.keys(), ...examined.keys()]).size,
      examined: examined.size,
      memoryLimits: memoryLimitsOf(stores),
      setup: { notes: setupNotes(reporting, stores), risks, survivals: verdicts },
    });
  }

  #liveMembers(): MemberDetail[] {
    return this.#peer.details().filter(({ status, info }) => status === "live" && !isOneOff(info));
  }

  #reportingMembers(examined: ReadonlyMap<string, Examination>): Map<string, ReportingMember> {
    const reporting = new Map<string, ReportingMember>();
    for (const member of this.#liveMembers()) {
      const examination = examined.get(member.address);
      if (examination?.type === "reported")
        reporting.set(member.address, { ...member, setup: examination.report.setup });
    }
    return reporting;
  }

  async #examineEach(members: MemberDetail[], examined: Map<string, Examination>): Promise<void> {
    const waiting = members.values();
    const work = async (): Promise<void> => {
      for (const member of waiting) examined.set(member.address, await this.#examine(member));
    };
    await Promise.all(Array.from({ length: MAX_AT_ONCE }, work));
  }

  #failureReasonOf(address: string): string | undefined {
    const decision = this.#peer
      .explain(address)
      .findLast((step) => step.type === "declared-failed" || step.type === "changed");
    return decision?.reason;
  }

  async #examine({ address, dialect }: MemberDetail): Promise<Examination> {
    if (dialect !== "native") return { type: "older" };
    const sentAt = Date.now();
    try {
      const options = { answer: REPORT, timeoutMs: TIMEOUT_MS };
      const report = await this.#peer.request(address, DIAGNOSIS_QUESTION, undefined, options);
      return { type: "reported", report, sentAt, receivedAt: Date.now() };
    } catch (error) {
      const reason = error instanceof GossipError ? error.reason : undefined;
      if (isWithoutHandler(reason)) return { type: "older" };
      return { type: "silent", reason: thrownText(error) };
    }
  }
}
