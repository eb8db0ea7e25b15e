// Cleans up after an HTTP/2 session so that Node can free it.

import type { Http2Session } from "node:http2";

/**
 * Removes all listeners from a session once it has closed. If a session ends before the other side acknowledges its
 * settings, Node keeps it as long as its native handle is reachable from it. The stack of the session's error reaches
 * that handle, and the listeners reach the error. Without this, each caller that connects, sends garbage and leaves
 * would leak about 20 KB.
 */
export function forgetOnceClosed(session: Http2Session): void {
  session.once("close", () => {
    session.removeAllListeners();
    // No error is expected after the close, but one must not end the process.
    session.on("error", ignore);
  });
}

function ignore(): void {}
