// One replica of the page benchmark. A page fails if its session or an item is missing or wrong.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import type { AddressInfo } from "node:net";
import express from "express";
import { rateLimit } from "express-rate-limit";
import session from "express-session";
import { serve } from "../../test/support/child.js";
import { FLOOD, type Mix, SECRET, sessionIdOf } from "./mixes.js";
import { CONTENDERS, type Place, type Stores } from "./stores.js";

const LIFETIME_MS = 3_600_000;
const FILL_LANES = 256;
const TEXT = "v".repeat(160);
const cookie = { maxAge: LIFETIME_MS };
const inspector = new Session();
let stores: Stores;

function writeItem(id: string): Promise<boolean> {
  return stores.cache.set(`item:${id}`, { id, price: Math.random(), text: TEXT }, LIFETIME_MS);
}

async function renderItem(id: string): Promise<string> {
  const item = await stores.cache.get(`item:${id}`);
  if (item?.id !== id) throw new Error(`item ${id} is missing`);
  return `<p>${item.text} ${item.price}</p>`;
}

function application({ sessions, counters, floodCounters }: Stores): express.Express {
  const app = express();
  const message = "<html></html>\n";
  let admitted = 0;
  app.get(
    "/flood",
    rateLimit({ store: floodCounters, limit: FLOOD.limit, windowMs: LIFETIME_MS, message }),
    (_request, response) => {
      admitted += 1;
      if (admitted > FLOOD.limit) throw new Error("the flood has passed its limit");
      response.send(message);
    },
  );
  app.use(
    session({ store: sessions, secret: SECRET, cookie, resave: false, saveUninitialized: false }),
    rateLimit({ store: counters, limit: 1e9, keyGenerator: (request) => request.session.user }),
  );
  app.get("/:user/:items/:order/:write", async (request, response) => {
    const { user, items, order, write } = request.params;
    if (request.session.user !== user) throw new Error(`user ${user} has lost the session`);
    const ids = items.split(",");
    let body = "";
    if (order === "parallel") body = (await Promise.all(ids.map(renderItem))).join("");
    else for (const id of ids) body += await renderItem(id);
    if (write === "session") request.session.cart = ids;
    if (write === "item" && !(await writeItem(ids[0] ?? ""))) throw new Error("a write failed");
    response.send(`<html>${body}</html>\n`);
  });
  return app;
}

async function writeAll(count: number, write: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await write(next++);
  };
  await Promise.all(Array.from({ length: FILL_LANES }, lane));
}

serve({
  async start(kind: string, place: Place) {
    stores = await CONTENDERS[kind](place);
    const server = application(stores).listen(0, "127.0.0.1");
    server.keepAliveTimeout = LIFETIME_MS;
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  },
  ready: () => stores.peer?.ready(),
  queries: () => stores.queries?.() ?? 0,
  async fill({ users, items }: Mix) {
    // `promisify` would warn at each call, because some stores also return a promise.
    const save = (id: string, data: object) =>
      new Promise((resolve, reject) => {
        stores.sessions.set(id, data, (error) => (error ? reject(error) : resolve(undefined)));
      });
    await writeAll(users, (user) =>
      save(sessionIdOf(user), { cookie: new session.Cookie(cookie), user: String(user), cart: [] }),
    );
    await writeAll(items, (id) => writeItem(String(id)));
  },
  async startProfile() {
    inspector.connect();
    await inspector.post("Profiler.enable");
    await inspector.post("Profiler.start");
  },
  async saveProfile(file: string) {
    const { profile } = await inspector.post("Profiler.stop");
    inspector.disconnect();
    writeFileSync(file, JSON.stringify(profile));
  },
});
