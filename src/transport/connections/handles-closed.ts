// Waits until handles are closed: Node closes a socket or a server a little after it is told to.

import { nextTurn } from "../../base/platform-timers.js";

/**
 * Resolves once the event loop has released the handles closed so far. It does that at the end of a turn, after the
 * turn's immediates, so our first immediate may run too early but the second cannot.
 */
export async function handlesClosed(): Promise<void> {
  for (let turn = 0; turn < 2; turn += 1) await nextTurn();
}
