// Asks the members for their self-reports, for `gossip doctor`.

import { create } from "@bufbuild/protobuf";
import {
  DIAGNOSIS_QUESTION,
  GossipError,
  type MemberDetail,
  type Peer,
  thrownText,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import { type DiagnoseResponse, DiagnoseResponseSchema } from "../gen/gossip/admin/v1/admin_pb.js";
import { type Examination, findingsOf } from "./findings.js";
import { isWithoutHandler, MAX_EXAMINED, NUMBER } from "./member-reports.js";
import { listStores } from "./store-list.js";
import { memoryLimitsOf, roomFindings, workFindings } from "./work-findings.js";

const MAX_AT_ONCE = 128;
const TIMEOUT_MS = 12_000;

const TEXT = v.pipe(v.string(), v.maxLength(1_000));
const TEXTS = v.pipe(v.array(TEXT), v.maxLength(1_000));
const REPORT = v.object({
  version: TEXT,
  askedAt: NUMBER,
  answeredAt: NUMBER,
  blockedMs: NUMBER,
  unreachable: TEXTS,
  exposedAt: v.optional(TEXT),
  certificateExpiresAt: v.optional(NUMBER),
  keyIds: v.optional(TEXTS),
  sourceFaults: v.optional(TEXTS),
  queues: v.record(TEXT, v.object({ length: v.number(), limit: v.number() })),
  warnings: TEXTS,
  losses: v.optional(v.pipe(v.array(v.object({ message: TEXT, at: NUMBER })), v.maxLength(100))),
});

/** Examines the cluster of one peer. Callers that come during an examination share it. */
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
    const live = this.#peer.details().filter(({ status }) => status === "live");
    const before = workFindings(this.#peer);
    const waiting = live.slice(0, MAX_EXAMINED).values();
    const examined = new Map<string, Examination>();
    const work = async (): Promise<void> => {
      for (const member of waiting) examined.set(member.address, await this.#examine(member));
    };
    const [{ stores }] = await Promise.all([
      listStores(this.#peer),
      ...Array.from({ length: MAX_AT_ONCE }, work),
    ]);
    const notJoined = this.#peer.health().reason;
    const findings = findingsOf(this.#peer.details(), examined, notJoined);
    for (const [subject, finding] of workFindings(this.#peer))
      if (before.has(subject)) findings.push(finding);
    findings.push(...roomFindings(this.#peer, stores));
    findings.sort((a, b) => a.severity.localeCompare(b.severity));
    return create(DiagnoseResponseSchema, {
      findings,
      members: live.length,
      examined: examined.size,
      memoryLimits: memoryLimitsOf(stores),
    });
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
