// Which members are degraded: most of their callers find them failing. Callers write their reports into their own
// records, so peers with the same table come to the same result, and a report ends with its caller.

import { hashText } from "../../base/core/fingerprint.js";
import type {
  CallOutcome,
  CallReports,
  MemberHealth,
} from "../../membership/core/table/availability.js";
import { majorityOf } from "./call-outcomes.js";

/** One caller alone cannot degrade a member, because the fault may be its own. */
const MIN_CALLERS = 2;
/** Only a sample of a member's callers counts, so that most of a thousand callers need not write anything. */
const SAMPLE_SIZE = 9;
const SAMPLE_SEED = 0x27d4_eb2f;

interface Report {
  readonly caller: string;
  readonly outcome: CallOutcome;
  /** The lowest are in the sample. */
  readonly rank: number;
}

/** The reports of all live members. */
export class DegradedMembers {
  readonly #byCaller = new Map<string, CallReports>();
  /** By the member that was called, in the order of their ranks. */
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

  /** Whether a caller's report would count. `ok` is reported only for a member that another caller finds failing. */
  isWanted(caller: string, address: string, outcome: CallOutcome): boolean {
    const reports = this.#byMember.get(address) ?? [];
    const others = reports.filter((report) => report.caller !== caller);
    if (outcome === "ok" && others.every((report) => report.outcome === "ok")) return false;
    // A report stays when it falls out of the sample. Withdrawing it would withdraw those that answer it, and the cycle
    // would start again.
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
 * The members that are not degraded, or all of them if more than half are. The fault then most likely lies in the calls
 * or in a shared dependency, and the rest would break under the load.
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
