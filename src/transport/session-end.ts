// What has to be done at the end of a session of HTTP/2, so that Node frees it.

import type { Http2Session } from "node:http2";

/**
 * Takes all listeners off a session once it has closed. Node keeps a session that ended before the other side
 * acknowledged its settings for as long as its own memory of it can be reached from it, and the stack of the error by
 * which it ended leads there. Listeners lead to what knows that error: without this, whoever connects, sends
 * nonsense and goes leaves some 20 KB behind each time.
 */
export function forgetOnceClosed(session: Http2Session): void {
  session.once("close", () => {
    session.removeAllListeners();
    // Nothing is told after the close; if it ever is, it is no reason to end the process.
    session.on("error", ignore);
  });
}

function ignore(): void {}
