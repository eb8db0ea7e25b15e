// A check by HTTP: it passes when the URL answers with a status of 200 to 299.

import { createRequire } from "node:module";
import { MAX_TIMER_MS, thrownCause, thrownCode, thrownText } from "gossip/internal/peer.js";
import { directConnection } from "../direct-connection.js";
import type { Check, CheckResult } from "./service-health.js";

/** The check has its own time, and ends this by its signal. */
const CONNECT_TIMEOUT_MS = MAX_TIMER_MS;

/** Asks that URL. A redirect is not followed: what it leads to may be another service. */
export function httpCheck(url: string): Check {
  const isSecure = url.startsWith("https:");
  // Loaded here: most agents have no such check.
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
      // Who wants to speak another protocol has not said that all is well.
      request.on("upgrade", ({ statusCode }, socket) => {
        socket.destroy();
        resolve({ type: "failing", reason: `HTTP ${statusCode}` });
      });
      request.end();
    });
}

/** The code of the failure where it has one: it says the same in fewer words. */
function failureText(error: unknown): string {
  const cause = thrownCause(error) ?? error;
  return thrownCode(cause) ?? thrownText(cause);
}
