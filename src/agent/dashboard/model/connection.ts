// Polls the agent's health, so that the page shows a lost connection and recovers on its own.

import { signal } from "@preact/signals";
import type { GetHealthResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { admin, reasonOf } from "./admin-client.js";
import { HEALTH_PERIOD_MS, HEALTH_TIMEOUT_MS, LOST_HEALTH_PERIOD_MS } from "./limits.js";
import { pause, wakeAll } from "./pause.js";

/** The state of the page's connection to the agent. */
export type Connection =
  | { readonly type: "connecting" }
  | { readonly type: "connected" }
  | { readonly type: "lost"; readonly sinceMs: number; readonly reason: string };

/** The current connection state. */
export const connection = signal<Connection>({ type: "connecting" });

/** The agent's latest health response. */
export const health = signal<GetHealthResponse | undefined>(undefined);

/** Polls until `stop` aborts. */
export async function keepAskingForHealth(stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    await askForHealth(stop);
    const isLost = connection.value.type !== "connected";
    await pause(isLost ? LOST_HEALTH_PERIOD_MS : HEALTH_PERIOD_MS, stop);
  }
}

/** Requests the health once, for example after an action that changes it. */
export async function askForHealth(stop?: AbortSignal): Promise<void> {
  try {
    const options = {
      timeoutMs: HEALTH_TIMEOUT_MS,
      ...(stop === undefined ? {} : { signal: stop }),
    };
    health.value = await admin.getHealth({}, options);
    const wasLost = connection.value.type === "lost";
    if (connection.value.type !== "connected") connection.value = { type: "connected" };
    if (wasLost) wakeAll();
  } catch (error) {
    if (stop?.aborted !== true) onLost(error);
  }
}

function onLost(error: unknown): void {
  const before = connection.value;
  const sinceMs = before.type === "lost" ? before.sinceMs : Date.now();
  connection.value = { type: "lost", sinceMs, reason: reasonOf(error) };
}
