// Decides which members are degraded, meaning that most of their callers report them as failing. Each caller writes its
// reports into its own membership record. Peers with the same member table therefore reach the same result, and a
// report disappears when its caller dies.

import { hashText } from "../../base/core/members/fingerprint.js";
import type {
  CallOutcome,
  CallReports,
  MemberHealth,
} from "../../membership/core/table/availability.js";
import { majorityOf } from "./call-outcomes.js";

/**
 * The minimum number of reporting callers for a member to become degraded. One caller is not enough, because the
 * problem may be on the caller's side.
 */
const MIN_CALLERS = 2;
/**
 * The number of callers whose reports decide whether a member is degraded. Using only a sample means that most of a
 * thousand callers need not publish a report.
 */
const SAMPLE_SIZE = 9;
const SAMPLE_SEED = 0x27d4_eb2f;

interface Report {
  readonly caller: string;
  readonly outcome: CallOutcome;
  /**
   * A hash of the caller's and the called member's addresses. Only the `SAMPLE_SIZE` reports with the lowest ranks
   * decide whether the member is degraded.
   */
  readonly rank: number;
}

/**
 * Collects the reports in which live members state whether their calls to other members fail, and decides which members
 * are degraded.
 */
export class DegradedMembers {
  readonly #byCaller = new Map<string, CallReports>();
  /** The callers' reports about each called member, sorted by their hash (`rank`). */
  readonly #byMember = new Map<string, readonly Report[]>();

  has(address: string): boolean {
    const reports = this.#byMember.get(address);
    if (reports === undefined || reports.length < MIN_CALLERS) return false;
    return majorityOf(reports.slice(0, SAMPLE_SIZE).map(({ outcome }) => outcome)) === "failed";
  }

  hasReportsOf(caller: string): boolean {
    return this.#byCaller.has(caller);
  }

  /** Replaces a caller's reports. Returns the members that became degraded, or recovered, as a result. */
  set(caller: string, reports: CallReports | undefined): readonly string[] {
    const outcomes = new Map(Object.entries(reports ?? {}));
    const concerned = Object.keys({ ...this.#byCaller.get(caller), ...reports });
    if (reports === undefined) this.#byCaller.delete(caller);
    else this.#byCaller.set(caller, reports);
    const changed: string[] = [];
    for (const address of concerned.filter((each) => each !== caller)) {
      const wasDegraded = this.has(address);
      this.#setReport(address, caller, outcomes.get(address));
      if (this.has(address) !== wasDegraded) changed.push(address);
    }
    return changed;
  }

  /**
   * Whether a caller should publish the outcome of its calls to a member, because it could affect whether that member
   * is degraded. `ok` is published only for a member that another caller reports as failing.
   */
  isWanted(caller: string, address: string, outcome: CallOutcome): boolean {
    const reports = this.#byMember.get(address) ?? [];
    const others = reports.filter((report) => report.caller !== caller);
    if (outcome === "ok" && others.every((report) => report.outcome === "ok")) return false;
    // A caller keeps a report that it has already published, even if the report is not among the `SAMPLE_SIZE` reports
    // that decide the member's health. Withdrawing a failure report would make other callers withdraw their `ok`
    // reports, and the reports would oscillate.
    if (others.length < reports.length) return true;
    return rankOf(caller, address) < (others[SAMPLE_SIZE - 1]?.rank ?? Number.POSITIVE_INFINITY);
  }

  #setReport(address: string, caller: string, outcome: CallOutcome | undefined): void {
    const reports = (this.#byMember.get(address) ?? []).filter((each) => each.caller !== caller);
    if (outcome !== undefined) reports.push({ caller, outcome, rank: rankOf(caller, address) });
    reports.sort((a, b) => a.rank - b.rank || (a.caller < b.caller ? -1 : 1));
    if (reports.length === 0) this.#byMember.delete(address);
    else this.#byMember.set(address, reports);
  }
}

/**
 * Returns the members that are not degraded, or all members if more than half are degraded. In that case the cause is
 * probably in the calls or in a shared dependency, and the remaining members would be overloaded.
 */
export function withoutDegraded<Member extends { readonly health: MemberHealth }>(
  members: readonly Member[],
): readonly Member[] {
  const sound = members.filter(({ health }) => health !== "degraded");
  return 2 * sound.length >= members.length ? sound : members;
}

function rankOf(caller: string, address: string): number {
  return hashText(`${caller} ${address}`, SAMPLE_SEED);
}
