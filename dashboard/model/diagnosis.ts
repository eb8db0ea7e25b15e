// The findings of `gossip doctor`, which the overview, the sidebar and the timeline show.

import { signal as makeSignal } from "@preact/signals";
import type { DiagnoseResponse } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { DIAGNOSIS_MEMBER_MS, DIAGNOSIS_PERIOD_MS, DIAGNOSIS_TIMEOUT_MS } from "./common/limits.js";
import { admin } from "./connection/admin-client.js";
import { pause } from "./connection/pause.js";
import { takeLosses } from "./happening.js";

/**
 * The latest result of the `gossip doctor` checks. Undefined before the first result arrives, and after a failed
 * `Diagnose` call.
 */
export const diagnosis = makeSignal<DiagnoseResponse | undefined>(undefined);

/** Periodically requests a diagnosis from the agent, until `signal` aborts. */
export async function pollDiagnosis(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const options = { signal, timeoutMs: DIAGNOSIS_TIMEOUT_MS };
    const answer = await admin.diagnose({}, options).catch(() => undefined);
    if (signal.aborted) return;
    diagnosis.value = answer;
    takeLosses(answer?.findings ?? []);
    await pause(DIAGNOSIS_PERIOD_MS + DIAGNOSIS_MEMBER_MS * (answer?.examined ?? 0), signal);
  }
}

/** The colour class of a severity. */
export function toneOf(severity: string): string {
  return severity === "critical" ? "is-failed" : "is-warned";
}
