// Use the peer only under server/. Pages reach it through routes, with useFetch. A plain $fetch on the server forwards
// no cookies, and so starts another session.
// This module awaits the stores at the top level, because Nitro does not await an async plugin.
//
// In TypeScript, open the sessions with `codec: json<{ visits: number }>()`. In routes that are not prerendered, write
// `services!`, and import services yourself: Nitro's auto-import overlooks a name that `!` follows.

import { optionsFromEnv, sharedPeer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { shutDownOnSignal } from "gossip/http";
import { schedule, shutdown } from "node-cron";

// Prerendering evaluates this module too, and must start no peer.
export const services = import.meta.prerender ? undefined : await start();

async function start() {
  const peer = await sharedPeer(optionsFromEnv());
  if (!import.meta.dev) {
    // Nitro's own shutdown would end the process before the peer has handed its keys over.
    process.env.NITRO_SHUTDOWN_DISABLED = "true";
    shutDownOnSignal(peer, {
      onDrain: () => shutdown(30_000),
      onShutdown: () => useNitroApp().hooks.callHook("close"),
    });
  }

  // This process may own the job already, so schedule it before you wait for anything.
  const job = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
  const task = schedule("0 * * * *", () => console.log("report"), job);

  const sessions = peer.store("sessions", { ttlMs: 86_400_000 });
  const hits = peer.store("hits", { ttlMs: 3_600_000, whenFull: "evict" });
  await Promise.all([sessions.ready(), hits.ready()]);
  return { peer, task, sessions, hits };
}
