// Polls the agent's health, so that the page shows a lost connection and recovers on its own.

import { signal } from "@preact/signals";
import type { GetHealthResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { agentNowMs } from "../common/clock.js";
import { HEALTH_PERIOD_MS, HEALTH_TIMEOUT_MS, LOST_HEALTH_PERIOD_MS } from "../common/limits.js";
import { admin, reasonOf } from "./admin-client.js";
import { pause, wakeAll } from "./pause.js";

/** The state of the page's connection to the agent. */
export type Connection =
  | { readonly type: "connecting" }
  | { readonly type: "connected" }
  | { readonly type: "lost"; readonly sinceMs: number; readonly reason: string };

/** The current state of the page's connection to the agent. */
export const connection = signal<Connection>({ type: "connecting" });

/** The agent's latest health response. */
export const health = signal<GetHealthResponse | undefined>(undefined);

/** Polls the agent's health for as long as the page is open. */
export async function keepAskingForHealth(): Promise<never> {
  for (;;) {
    await askForHealth();
    const isLost = connection.value.type !== "connected";
    await pause(isLost ? LOST_HEALTH_PERIOD_MS : HEALTH_PERIOD_MS);
  }
}

/** Requests the agent's health one time, for example after an action that changes it. */
export async function askForHealth(): Promise<void> {
  try {
    health.value = await admin.getHealth({}, { timeoutMs: HEALTH_TIMEOUT_MS });
    const wasLost = connection.value.type === "lost";
    if (connection.value.type !== "connected") connection.value = { type: "connected" };
    if (wasLost) wakeAll();
  } catch (error) {
    const before = connection.value;
    const sinceMs = before.type === "lost" ? before.sinceMs : agentNowMs();
    connection.value = { type: "lost", sinceMs, reason: reasonOf(error) };
  }
}
