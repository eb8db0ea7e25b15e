// A check that requests a URL, and passes on a status of 200 to 299.

import { createRequire } from "node:module";
import { MAX_TIMER_MS, thrownCause, thrownCode, thrownText } from "gossip/internal/peer.js";
import { directConnection } from "../common/direct-connection.js";
import type { Check, CheckResult } from "./service-health.js";

/**
 * The connect timeout is effectively unlimited, because the health check has its own timeout, which aborts the signal.
 */
const CONNECT_TIMEOUT_MS = MAX_TIMER_MS;

/**
 * Returns a health check that requests the URL. Redirects are not followed, because they may lead to another service.
 */
export function httpCheck(url: string): Check {
  const isSecure = url.startsWith("https:");
  // Load the client lazily, because most agents have no HTTP check.
  const client: Pick<typeof import("node:https"), "request"> = createRequire(import.meta.url)(
    isSecure ? "node:https" : "node:http",
  );
  return (signal) =>
    new Promise<CheckResult>((resolve) => {
      const fail = (error: unknown): void => {
        resolve({ type: "failing", reason: failureText(error) });
      };
      const createConnection = directConnection({
        timeoutMs: CONNECT_TIMEOUT_MS,
        signal,
        tls: isSecure ? {} : undefined,
      });
      const request = client.request(url, { createConnection, signal });
      request.on("error", fail);
      request.on("response", (response) => {
        const { statusCode = 0 } = response;
        const isFine = statusCode >= 200 && statusCode < 300;
        resolve(isFine ? { type: "passing" } : { type: "failing", reason: `HTTP ${statusCode}` });
        response.on("error", () => {}).destroy();
      });
      // A protocol upgrade does not count as success.
      request.on("upgrade", ({ statusCode }, socket) => {
        socket.destroy();
        resolve({ type: "failing", reason: `HTTP ${statusCode}` });
      });
      request.end();
    });
}

/** Describes a connection error by its code if it has one, because the code is shorter than the message. */
function failureText(error: unknown): string {
  const cause = thrownCause(error) ?? error;
  return thrownCode(cause) ?? thrownText(cause);
}
