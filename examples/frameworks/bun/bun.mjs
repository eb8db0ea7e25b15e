// Bun with shared sessions. The shutdown waits for the requests of Bun.serve only if that server is in `servers`, so
// this program starts the peer itself.

import { optionsFromEnv, sharedPeer } from "gossip";
import { shutDownOnSignal } from "gossip/http";

const peer = await sharedPeer(optionsFromEnv());
const sessions = peer.store("sessions", { ttlMs: 86_400_000 });
await sessions.ready();

async function visit({ cookies }) {
  let id = cookies.get("session") ?? "";
  if ((await sessions.get(id)) === undefined) {
    id = crypto.randomUUID();
    cookies.set("session", id, { httpOnly: true, secure: process.env.NODE_ENV === "production" });
  }
  const updated = await sessions.update(id, (session) => ({ visits: (session?.visits ?? 0) + 1 }));
  return new Response(`Hello, visit ${updated.visits}`);
}

const server = Bun.serve({ routes: { "/": visit } });
shutDownOnSignal(peer, { servers: [server] });
