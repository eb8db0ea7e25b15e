// A library with another interface may pass other values where an adapter expects a callback. For example, koa-session
// passes a lifetime. Vitest fails the run if such a call raises an uncaught exception.

import { promisify } from "node:util";
import { sessionStore } from "gossip/express-session";
import { healthHandler } from "gossip/http";
import { fastifyRateLimitStore } from "gossip/rate-limit";
import { expect, test, vi } from "vitest";
import { startPeer } from "../../support/peers.js";

const LIFETIME_MS = 60_000;

test.each([false, true])(
  "a session store with disableTouch %s ignores a callback that is not a function",
  async (disableTouch) => {
    const sessions = sessionStore(await startPeer(), { disableTouch });
    const session = { user: "ada" };
    await sessions.set("a", session, LIFETIME_MS);
    await sessions.touch("a", session, LIFETIME_MS);
    expect(await sessions.get("a", LIFETIME_MS)).toEqual(session);
    await sessions.destroy("a", { ctx: {} });
    expect(await sessions.length({})).toBe(0);

    sessions.generate = vi.fn();
    sessions.regenerate({ sessionID: "a", session }, {});
    await expect.poll(() => sessions.generate).toHaveBeenCalled();
  },
);

test("a Fastify rate limit store ignores a callback that is not a function", async () => {
  const limits = new (fastifyRateLimitStore(await startPeer()))({});
  limits.incr("ada", LIFETIME_MS);
  expect(await promisify((done) => limits.incr("ada", done))()).toMatchObject({ current: 2 });
});

test("the health handler answers an unknown path with 404 if next is not a function", async () => {
  const response = { writeHead: vi.fn(), end() {} };
  healthHandler(await startPeer())({ url: "/other" }, response, { params: {} });
  expect(response.writeHead).toHaveBeenCalledWith(404, expect.anything());
});
