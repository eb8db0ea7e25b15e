// Waits until handles are closed. Node releases a socket or a server shortly after `close` is called, not immediately.

import { nextTurn } from "../../base/platform-timers.js";

/**
 * Resolves once the event loop has released the sockets and servers that were closed so far. Node releases these
 * handles at the end of an event-loop iteration, after that iteration's `setImmediate` callbacks. So one `setImmediate`
 * may run too early, and we wait for two.
 */
export async function handlesClosed(): Promise<void> {
  for (let turn = 0; turn < 2; turn += 1) await nextTurn();
}
