// Waits until handles are closed. Node releases a socket or a server shortly after `close` is called, not immediately.

import { nextTurn } from "../../base/platform-timers.js";

/**
 * Resolves once the event loop has released the handles closed so far. It releases them at the end of an iteration,
 * after that iteration's immediates. So the first immediate may run too early, and we wait for a second.
 */
export async function handlesClosed(): Promise<void> {
  for (let turn = 0; turn < 2; turn += 1) await nextTurn();
}
