// A shop with sessions, a rate limit, a cache, live news and one job, in several processes and without Redis.
// It reads PORT, SESSION_SECRET, HOLD_STORES, PROXY_COUNT and the GOSSIP_* variables.

import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import express from "express";
import { rateLimit } from "express-rate-limit";
import session from "express-session";
import { optionsFromEnv, Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { shutDownOnSignal } from "gossip/http";
import { keyvStore } from "gossip/keyv";
import { peerMetrics } from "gossip/metrics";
import { expressRateLimitStore } from "gossip/rate-limit";
import { createAdapter } from "gossip/socket.io";
import Keyv from "keyv";
import { Server } from "socket.io";

const { PORT = 3000, SESSION_SECRET = "only for trying it out", RATE_LIMIT = 600 } = process.env;
// With HOLD_STORES=false, agents hold the stores, and a replica needs no disk.
const hold = process.env.HOLD_STORES !== "false";

const peer = await Peer.start(optionsFromEnv());
const app = express();
// Behind a proxy, all users would otherwise have its address, and share one rate limit.
if (process.env.PROXY_COUNT) app.set("trust proxy", Number(process.env.PROXY_COUNT));
const server = createServer(app);
const io = new Server(server, { adapter: createAdapter(peer) });
const prices = new Keyv({ store: keyvStore(peer, { hold }), ttl: 60_000 });
const sessions = sessionStore(peer, { hold });

// This route comes before the rate limit and the sessions, so that it answers while a store does not.
// The metrics name members and stores: do not let your load balancer forward /metrics.
const metrics = peerMetrics(peer);
app.get("/metrics", async (_request, response) => {
  response.type(metrics.contentType).send(await metrics.metrics());
});

app.use(rateLimit({ store: expressRateLimitStore(peer, { hold }), limit: Number(RATE_LIMIT) }));
app.use(
  session({
    store: sessions,
    secret: SESSION_SECRET,
    resave: false,
    saveUninitialized: false,
  }),
);

app.post("/login/:user", (request, response) => {
  Object.assign(request.session, { user: request.params.user, cart: [] });
  response.json({ user: request.session.user });
});

app.post("/logout", (request, response, next) => {
  request.session.destroy((error) => (error ? next(error) : response.json({})));
});

app.use("/cart", (request, response, next) => {
  if (request.session.user === undefined) response.status(401).json({ error: "log in first" });
  else next();
});

app.get("/cart", ({ session: { user, cart } }, response) => response.json({ user, cart }));

app.post("/cart/:item", ({ session: { user, cart }, params: { item } }, response) => {
  cart.push(item);
  io.emit("news", { item });
  response.json({ user, cart });
});

app.get("/prices/:item", async ({ params: { item } }, response) => {
  let price = await prices.get(item);
  if (price === undefined) {
    // The random price stands for a slow query.
    price = Math.ceil(1_000_000 * Math.random());
    await prices.set(item, price);
  }
  response.json({ item, price });
});

peer.singleton("offers", async ({ signal }) => {
  console.log(`offers run in process ${process.pid}`);
  while (!signal.aborted) {
    io.emit("offer", { process: process.pid });
    await pause(1_000, undefined, { signal }).catch(() => {});
  }
  console.log(`offers end in process ${process.pid}`);
});

shutDownOnSignal(peer, {
  servers: [server],
  onShutdown: () => io.close(),
});
await sessions.ready();
server.listen(Number(PORT), process.env.HOST, () => {
  console.log(`listening on port ${server.address().port}, as the member ${peer.address}`);
  process.send?.("ready");
});
