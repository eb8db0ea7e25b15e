// Runs better-auth without a shared database, so that the processes share state only through the secondary storage.

import { createServer } from "node:http";
import { betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { toNodeHandler } from "better-auth/node";
import { oneTimeToken } from "better-auth/plugins";
import { optionsFromEnv, Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";
import { authStorage, authStore } from "./auth-storage.mjs";

const peer = await Peer.start(optionsFromEnv());
const auth = betterAuth({
  baseURL: `http://127.0.0.1:${process.env.PORT}`,
  secret: process.env.SECRET,
  database: memoryAdapter({ user: [], account: [] }),
  secondaryStorage: authStorage(peer),
  emailAndPassword: { enabled: true },
  rateLimit: { enabled: true, customRules: { "/ok": { window: 3_600, max: 1 } } },
  plugins: [oneTimeToken()],
  telemetry: { enabled: false },
});
await (await authStore(peer)).ready();
shutDownOnSignal(peer, { servers: [createServer(toNodeHandler(auth)).listen(process.env.PORT)] });
