// Limits how long a long poll waits.

import type { Duration } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import { clearTimeout, setTimeout } from "gossip/internal/peer.js";
import type { AdminLimits } from "./limits.js";
import { timeoutMsOf } from "./values.js";

/** Runs `poll` with a signal that aborts on timeout, on disconnect, or when the service closes. */
export async function longPoll<T>(
  wait: Duration | undefined,
  { maxPollWaitMs }: Pick<AdminLimits, "maxPollWaitMs">,
  signal: AbortSignal,
  poll: (over: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signal.aborted) throw new ConnectError("the admin service is closing", Code.Unavailable);
  const waitMs = Math.max(0, Math.min(timeoutMsOf(wait) ?? maxPollWaitMs, maxPollWaitMs));
  const over = new AbortController();
  const end = (): void => over.abort();
  const timer = setTimeout(end, waitMs);
  signal.addEventListener("abort", end);
  try {
    return await poll(over.signal);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", end);
  }
}
