// A typed module that starts the peer wherever it is imported. Any strict TypeScript build can import it at the
// server's start. In AdonisJS, add this to the preloads of adonisrc.ts:
//
//   { file: () => import("#start/cluster"), environment: ["web"] }
//
// Run an ace command that imports this module with GOSSIP_ONE_OFF=true.

import { json, optionsFromEnv, sharedPeer } from "gossip";
import { shutDownOnSignal } from "gossip/http";

export const peer = await sharedPeer(optionsFromEnv());
shutDownOnSignal(peer, { signals: ["SIGTERM", "SIGINT"] });

export const sessions = peer.store("sessions", {
  ttlMs: 86_400_000,
  // biome-ignore lint/suspicious/noExplicitAny: AdonisJS gives its session data this type.
  codec: json<Record<string, any>>(),
});
await Promise.all([peer.ready(), sessions.ready()]);
