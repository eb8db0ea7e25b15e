// Tests how the admin service handles clients that do not read their responses.

import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import type { AdminLimits } from "../../../src/agent/admin/common/limits.js";
import { eventually } from "../../support/eventually.js";
import { startAgent } from "./clients.js";

/**
 * Starts an agent and an HTTP/2 client with a flow-control window of zero, so that responses stay buffered at the
 * agent.
 */
async function startNonReadingClient(limits: Partial<AdminLimits>): Promise<{
  readonly url: string;
  readonly session: ClientHttp2Session;
}> {
  const { admin } = await startAgent({}, { limits });
  const session = connect(admin.url, { settings: { initialWindowSize: 0 } });
  onTestFinished(() => session.destroy());
  session.on("error", () => {});
  await once(session, "connect");
  return { url: admin.url, session };
}

/** Starts `count` calls. Returns an object whose `ended` field counts the calls that have closed so far. */
function ask(session: ClientHttp2Session, count: number): { readonly ended: number } {
  const calls = { ended: 0 };
  for (let call = 0; call < count; call += 1) {
    const stream = session.request({ ":path": "/v1/info" });
    stream
      .on("error", () => {})
      .on("close", () => {
        calls.ended += 1;
      });
  }
  return calls;
}

test("the admin service closes a call after answerTimeoutMs if the client does not read the response", async () => {
  const { url, session } = await startNonReadingClient({ answerTimeoutMs: 50 });
  const calls = ask(session, 3);
  await eventually(() => expect(calls.ended).toBe(3));
  expect((await fetch(`${url}/v1/info`)).status).toBe(200);
});

test("at maxCalls, the admin service admits a new call by closing a call whose client does not read the response", async () => {
  const { url, session } = await startNonReadingClient({ maxCalls: 3 });
  const calls = ask(session, 3);
  await eventually(async () => {
    expect((await fetch(`${url}/v1/info`)).status).toBe(200);
    expect(calls.ended).toBeGreaterThan(0);
  });
});
