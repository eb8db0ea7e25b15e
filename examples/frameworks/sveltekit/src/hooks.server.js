// SvelteKit 3 with shared sessions, a shared rate limit, and an hourly job that one replica runs. It needs
// @sveltejs/adapter-node. Install gossip and node-cron as dependencies, so that the adapter does not bundle them.
//
// In development, run `GOSSIP_DEV=true npx vite dev`. For production, run `npx vite build` and `node build`.
// A session ends a day after its first write, unless you call sessions.touch.
// Behind a proxy, set the adapter's ADDRESS_HEADER, or else all clients share one rate limit.

import { error } from "@sveltejs/kit";
import { optionsFromEnv, sharedPeer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { shutDownOnSignal } from "gossip/http";
import { schedule, shutdown } from "node-cron";
import { building } from "$app/env";

const LIMIT = 10_000;

// `vite build` evaluates this module too, and must start no peer.
const services = building ? undefined : await start();

async function start() {
  const peer = await sharedPeer(optionsFromEnv());
  // Without `signals`, SIGINT is left to SvelteKit's own listener, and the process keeps running after Ctrl-C.
  // Put your clean-up into `onShutdown`, because the process does not wait for listeners of sveltekit:shutdown.
  shutDownOnSignal(peer, { signals: ["SIGTERM", "SIGINT"], onDrain: () => shutdown(30_000) });

  // Vite evaluates this module again at each save, so end the previous schedule.
  globalThis.reportTask?.destroy();
  // This process may own the job already, so schedule it before you wait for anything.
  const job = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
  globalThis.reportTask = schedule("0 * * * *", () => console.log("report"), job);

  const sessions = peer.store("sessions", { ttlMs: 86_400_000 });
  const hits = peer.store("hits", { ttlMs: 3_600_000, whenFull: "evict" });
  await Promise.all([sessions.ready(), hits.ready()]);
  return { peer, sessions, hits };
}

export async function handle({ event, resolve }) {
  if (services === undefined) return resolve(event);
  const { peer, sessions, hits } = services;

  const { value: count } = await hits.increment(event.getClientAddress());
  if (count > LIMIT) error(429, "Too many requests");
  event.setHeaders({ "ratelimit-remaining": `${LIMIT - count}` });

  let sessionId = event.cookies.get("session") ?? "";
  if ((await sessions.get(sessionId)) === undefined) {
    sessionId = crypto.randomUUID();
    event.cookies.set("session", sessionId, { path: "/" });
  }
  Object.assign(event.locals, { peer, sessions, sessionId });
  return resolve(event);
}
