// Sessions in PostgreSQL, with their copies in the cluster. See docs/guides/sessions.md.
//
//   npm install express@5 express-session connect-pg-simple pg
//   export DATABASE_URL=postgres://localhost/shop
//   psql "$DATABASE_URL" -f node_modules/connect-pg-simple/table.sql
//   GOSSIP_DEV=true SECRET=change-me PORT=3000 node database-sessions.mjs

import { promisify } from "node:util";
import connectPgSimple from "connect-pg-simple";
import express from "express";
import session from "express-session";
import { optionsFromEnv, Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { shutDownOnSignal } from "gossip/http";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on("error", console.error); // without a listener, a lost connection ends the process
const PgSessionStore = connectPgSimple(session);
const backing = new PgSessionStore({ pool });

const peer = await Peer.start(optionsFromEnv());
const sessions = sessionStore(peer, { backing, touchAfterMs: 300_000, whenFull: "evict" });
const cookie = { maxAge: 86_400_000 };
const app = express();
app.use(
  session({
    store: sessions,
    secret: process.env.SECRET,
    cookie,
    rolling: true,
    resave: false,
    saveUninitialized: false,
  }),
);
app.get("/", ({ session }, response) => response.json(session.user ?? null));
app.post("/login/:user", async (request, response) => {
  await promisify(request.session.regenerate).call(request.session);
  request.session.user = request.params.user; // check the password first
  await promisify(request.session.save).call(request.session);
  response.json(request.session.user);
});
app.post("/logout", async ({ session }, response) => {
  await promisify(session.destroy).call(session);
  response.json(null);
});

await sessions.ready();
shutDownOnSignal(peer, { servers: [app.listen(process.env.PORT)] });
