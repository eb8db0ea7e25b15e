// Cleans up after an HTTP/2 session so that Node can free it.

import type { Http2Session } from "node:http2";

/**
 * Removes all listeners from an HTTP/2 session after it has closed, to prevent a memory leak.
 *
 * If a session ends before the remote side has acknowledged its settings, Node frees the session only when the session
 * no longer references its native handle. The listeners form such a reference: they refer to the session's error, whose
 * stack refers to the handle. Without this cleanup, each client that connects, sends garbage and leaves would leak
 * about 20 KB.
 */
export function forgetOnceClosed(session: Http2Session): void {
  session.once("close", () => {
    session.removeAllListeners();
    // No error is expected after the close. Keep a listener anyway, because an unhandled `error` event would crash the
    // process.
    session.on("error", ignore);
  });
}

function ignore(): void {}
