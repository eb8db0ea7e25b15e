// In production, run `node server.mjs`. In development, run `GOSSIP_DEV=true node --watch server.mjs`.
//
// Under PM2, pass `() => process.send?.("ready")` as the second argument of serve.
// With streamSSE, abort the subscription in stream.onAbort, and give shutDownOnSignal the option
// `onShutdown: () => server.closeAllConnections()`.

import { serve } from "@hono/node-server";
import { shutDownOnSignal } from "gossip/http";
import { shutdown } from "node-cron";
import app, { peer, sessions } from "./app.mjs";

await sessions.ready();
const server = serve({ fetch: app.fetch, port: Number(process.env.PORT ?? 3000) });
shutDownOnSignal(peer, { servers: [server], onDrain: () => shutdown(30_000) });
