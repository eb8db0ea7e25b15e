// The findings of `gossip doctor`, which the overview, the sidebar and the timeline show.

import { computed, signal as makeSignal } from "@preact/signals";
import type { DiagnoseResponse, Finding } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { DIAGNOSIS_MEMBER_MS, DIAGNOSIS_PERIOD_MS, DIAGNOSIS_TIMEOUT_MS } from "./common/limits.js";
import { admin } from "./connection/admin-client.js";
import { pause } from "./connection/pause.js";
import { takeLosses } from "./happening.js";
import { table } from "./members/member-snapshot.js";

/**
 * The latest result of the `gossip doctor` checks. Undefined before the first result arrives, and after a failed
 * `Diagnose` call.
 */
export const diagnosis = makeSignal<DiagnoseResponse | undefined>(undefined);

/** Whether the members have changed since the examination behind {@link diagnosis} began. */
export const isOutdated = makeSignal(false);

/** The facts about the members on which the findings depend. */
const memberStates = computed(() => {
  if (table.value === undefined) return undefined;
  const members = [...table.value.values()];
  return members.map(({ address, status, health }) => `${address} ${status} ${health}`).join();
});

/** Requests a diagnosis periodically, and after each change of the members, until `signal` aborts. */
export async function pollDiagnosis(signal: AbortSignal): Promise<void> {
  let change = new AbortController();
  let known = memberStates.peek();
  const unsubscribe = memberStates.subscribe((states) => {
    if (states !== (known ?? states)) {
      isOutdated.value = true;
      change.abort();
    }
    known = states;
  });
  signal.addEventListener("abort", unsubscribe);
  while (!signal.aborted) {
    change = new AbortController();
    const options = { signal, timeoutMs: DIAGNOSIS_TIMEOUT_MS };
    const answer = await admin.diagnose({}, options).catch(() => undefined);
    if (signal.aborted) return;
    diagnosis.value = answer;
    isOutdated.value = change.signal.aborted;
    takeLosses(answer?.findings ?? []);
    // A change does not shorten this pause, so that churn cannot keep a large cluster under examination.
    await pause(DIAGNOSIS_MEMBER_MS * (answer?.examined ?? 1), signal);
    await pause(DIAGNOSIS_PERIOD_MS, AbortSignal.any([signal, change.signal]));
  }
}

/** The notes that `gossip doctor` prints below its findings. */
export function notesOf({ setup }: DiagnoseResponse): Finding[] {
  return [...(setup?.notes ?? []), ...(setup?.risks ?? [])];
}

/** The colour class of a severity. */
export function toneOf(severity: string): string {
  if (severity === "note") return "is-left";
  return severity === "critical" ? "is-failed" : "is-warned";
}
