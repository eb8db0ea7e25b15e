// Passive health detection. This records the outcomes of the application's calls to other members, publishes them as
// this peer's reports, and marks a member as degraded when most of its callers report it as failing.

import { GossipError } from "../base/core/errors.js";
import { type WakeUpEnvironment, WakeUpTimer } from "../base/time/wake-up-timer.js";
import { type CallOutcome, reportEntries } from "../membership/core/table/availability.js";
import { type Member, type MemberEvent, memberUpdated } from "../membership/core/table/member.js";
import { CallOutcomes } from "./core/call-outcomes.js";
import { DegradedMembers } from "./core/degraded-members.js";
import { REPORT_PERIOD_MS } from "./core/routing-timing.js";

export interface CallReportsContext {
  readonly address: string;
  readonly environment: WakeUpEnvironment;
  isLive(address: string): boolean;
  /** Replaces the metadata entries in which this peer reports whether its calls to other members succeed or fail. */
  write(entries: Readonly<Record<string, string>>): void;
}

const DEGRADED = { health: "degraded", reason: "most of its callers find it failing" } as const;

/**
 * Publishes whether this peer's calls to other members succeed or fail, and decides from the reports of all members
 * which members are degraded.
 */
export class CallReports {
  /** The number of calls that the application has reported, by outcome. */
  readonly counts: Record<CallOutcome, number> = { ok: 0, failed: 0 };
  readonly #context: CallReportsContext;
  readonly #outcomes = new CallOutcomes();
  readonly #degraded = new DegradedMembers();
  readonly #wakeUp: WakeUpTimer;
  #nextReportAtMs = 0;
  #isOver = false;

  constructor(context: CallReportsContext) {
    this.#context = context;
    this.#wakeUp = new WakeUpTimer(context.environment, () => this.#onReportTimeout());
  }

  /**
   * Records the outcome of a call to another live member.
   *
   * @throws GossipError INVALID_OPTION.
   */
  report(address: string, outcome: CallOutcome): void {
    if (typeof address !== "string" || (outcome !== "ok" && outcome !== "failed")) {
      const message = `a report takes a member's address, and "ok" or "failed"`;
      throw new GossipError("INVALID_OPTION", message);
    }
    const context = this.#context;
    if (this.#isOver || address === context.address || !context.isLive(address)) return;
    this.counts[outcome] += 1;
    if (this.#outcomes.add(address, outcome, context.environment.now())) this.#reportSoon();
  }

  /**
   * Returns the member as applications see it, with the health `degraded` if its callers report it as failing. A
   * member's own `not-serving` takes precedence.
   */
  judged<Seen extends Member>(member: Seen): Seen {
    return this.#degraded.has(member.address) ? asDegraded(member) : member;
  }

  /** Applies {@link judged} to the members in an event. */
  judgedEvent(event: MemberEvent): MemberEvent {
    if (!this.#degraded.has(event.member.address)) return event;
    const member = asDegraded(event.member);
    if (event.type !== "member-updated") return { ...event, member };
    return { ...event, member, previous: asDegraded(event.previous) };
  }

  /** Returns the event for a member that has just become degraded, or has recovered. `member` is not judged yet. */
  changeOf(member: Member): MemberEvent {
    return this.#degraded.has(member.address)
      ? memberUpdated(member, asDegraded(member))
      : memberUpdated(asDegraded(member), member);
  }

  /**
   * Records the reports that a member has published about its calls to other members. Returns the members that became
   * degraded, or recovered, as a result.
   */
  onMemberEvent({ type, member }: MemberEvent): readonly string[] {
    const isDead = type === "member-failed" || type === "member-left";
    if (!isDead && type !== "member-joined" && type !== "member-updated") return [];
    if (isDead) this.#outcomes.forget(member.address);
    const reports = isDead ? undefined : member.reports;
    if (reports === undefined && !this.#degraded.hasReportsOf(member.address)) return [];
    this.#reportSoon();
    return this.#degraded.set(member.address, reports);
  }

  /**
   * Schedules the publication of this peer's call reports if their timer is long overdue. Call this on any activity of
   * the peer, in case the timer has failed to fire.
   */
  checkWake(): void {
    this.#wakeUp.check();
  }

  stop(): void {
    this.#isOver = true;
    this.#wakeUp.cancel();
  }

  #reportSoon(): void {
    if (!this.#isOver) this.#wakeUp.set(this.#nextReportAtMs);
  }

  #onReportTimeout(): void {
    const { address, environment, write } = this.#context;
    const now = environment.now();
    const wanted = [...this.#outcomes.results(now)].filter(([member, outcome]) =>
      this.#degraded.isWanted(address, member, outcome),
    );
    if (wanted.length === 0 && !this.#degraded.hasReportsOf(address)) return;
    this.#nextReportAtMs = now + REPORT_PERIOD_MS;
    write(reportEntries(wanted));
    // Keep the timer running while this peer has published reports, because call outcomes expire without any event.
    this.#reportSoon();
  }
}

function asDegraded<Seen extends Member>(member: Seen): Seen {
  if (member.status !== "live" || member.health !== "serving") return member;
  return { ...member, ...DEGRADED, reason: member.reason ?? DEGRADED.reason };
}
