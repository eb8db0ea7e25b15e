// A shop that was written for Redis, with sessions, a rate limit and live news. It imports nothing of gossip:
//
//   gossip run -- node shop-on-redis.js
//
// It reads REDIS_URL, PORT, SESSION_SECRET and PROXY_COUNT. See docs/guides/run.md.

import { createServer } from "node:http";
import { createAdapter } from "@socket.io/redis-adapter";
import { RedisStore as SessionStore } from "connect-redis";
import express from "express";
import { rateLimit } from "express-rate-limit";
import session from "express-session";
import { RedisStore as LimitStore } from "rate-limit-redis";
import { createClient } from "redis";
import { Server } from "socket.io";

const { PORT = 3000, SESSION_SECRET = "only for trying it out", RATE_LIMIT = 600 } = process.env;

function connect() {
  const client = createClient({ url: process.env.REDIS_URL });
  return client.on("error", (error) => console.error(`Redis: ${error.message}`)).connect();
}

const [redis, subscriber] = await Promise.all([connect(), connect()]);
const app = express();
// Behind a proxy, all users would otherwise have its address, and share one rate limit.
if (process.env.PROXY_COUNT) app.set("trust proxy", Number(process.env.PROXY_COUNT));
const server = createServer(app);
const io = new Server(server, { adapter: createAdapter(redis, subscriber) });

const hits = new LimitStore({ sendCommand: (...words) => redis.sendCommand(words) });
app.use(rateLimit({ store: hits, limit: Number(RATE_LIMIT) }));
app.use(
  session({
    store: new SessionStore({ client: redis }),
    secret: SESSION_SECRET,
    resave: false,
    saveUninitialized: false,
  }),
);

app.post("/login/:user", (request, response) => {
  Object.assign(request.session, { user: request.params.user, cart: [] });
  response.json({ user: request.session.user });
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

process.once("SIGTERM", async () => {
  // This also closes the HTTP server, and waits for its running requests.
  await io.close();
  await Promise.all([redis.close(), subscriber.close()]);
});

server.listen(Number(PORT), process.env.HOST, () => {
  console.log(`listening on port ${server.address().port}`);
});
