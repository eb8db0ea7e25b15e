// Express in CommonJS, with shared sessions and a shared rate limit. The adapters take the promise of a peer.

const express = require("express");
const { rateLimit } = require("express-rate-limit");
const session = require("express-session");
const { optionsFromEnv, Peer } = require("gossip");
const { sessionStore } = require("gossip/express-session");
const { shutDownOnSignal } = require("gossip/http");
const { expressRateLimitStore } = require("gossip/rate-limit");

const peer = Peer.start(optionsFromEnv());
const sessions = sessionStore(peer);
const app = express();
app.use(rateLimit({ store: expressRateLimitStore(peer), limit: 10_000, windowMs: 3_600_000 }));
app.use(
  session({ store: sessions, secret: process.env.SECRET, resave: false, saveUninitialized: false }),
);
app.get("/", ({ session }, response) => {
  session.visits = (session.visits ?? 0) + 1;
  response.json(session.visits);
});

const server = require("node:http").createServer(app);
shutDownOnSignal(peer, { servers: [server] });
sessions.ready().then(() => server.listen(process.env.PORT));
