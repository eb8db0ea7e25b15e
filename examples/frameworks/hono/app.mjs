// Hono with shared sessions, a shared rate limit, and an hourly job that one replica runs.
// Install hono@4, @hono/node-server, hono-rate-limiter and node-cron. hono-rate-limiter does not accept Hono 5.
//
// A session ends a day after its first visit, unless you call sessions.touch.
// Give each limiter its own store and a prefix, which preserves its counts across a reload.
// Behind a proxy, all clients have the proxy's address, so take the rate limit's key from the header that it sets.
// In TypeScript, open the store with `codec: json<{ visits: number }>()`, and add
// `declare global { var reportTask: ScheduledTask | undefined }`.

import { getConnInfo } from "@hono/node-server/conninfo";
import { optionsFromEnv, sharedPeer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { expressRateLimitStore } from "gossip/rate-limit";
import { Hono } from "hono";
import { getCookie, setCookie } from "hono/cookie";
import { rateLimiter } from "hono-rate-limiter";
import { schedule } from "node-cron";

export const peer = await sharedPeer(optionsFromEnv());
export const sessions = peer.store("sessions", { ttlMs: 86_400_000 });

const app = new Hono();
app.use(
  rateLimiter({
    store: expressRateLimitStore(peer, { prefix: "pages" }),
    keyGenerator: (c) => getConnInfo(c).remote.address ?? "unknown",
    limit: 10_000,
    windowMs: 3_600_000,
  }),
);
app.get("/", async (c) => {
  let id = getCookie(c, "session") ?? "";
  if ((await sessions.get(id)) === undefined) {
    id = crypto.randomUUID();
    setCookie(c, "session", id, {
      httpOnly: true,
      sameSite: "Lax",
      secure: process.env.NODE_ENV === "production",
    });
  }
  const updated = await sessions.update(id, (session) => ({ visits: (session?.visits ?? 0) + 1 }));
  return c.text(`Hello, visit ${updated?.visits}`);
});
export default app;

// Vite evaluates this module again at each save, so end the previous schedule.
globalThis.reportTask?.destroy();
const job = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
globalThis.reportTask = schedule("0 * * * *", () => console.log("report"), job);
