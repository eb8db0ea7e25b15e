// Koa with shared sessions. It needs the module cluster.mjs of docs/guides/any-framework.md.
// Do not give koa-session the store of gossip/express-session, which ignores its maxAge.

import Koa from "koa";
import session from "koa-session";
import { saveSession, sessions } from "./cluster.mjs";

const store = {
  get: (id) => sessions.get(id),
  set: (id, data, maxAge) => saveSession(id, data, maxAge === "session" ? undefined : maxAge),
  destroy: (id) => sessions.delete(id),
};

const app = new Koa({ keys: [process.env.SECRET] });
app.use(session({ store, maxAge: 86_400_000 }, app));
app.use((ctx) => {
  ctx.session.visits = (ctx.session.visits ?? 0) + 1;
  ctx.body = `Hello, visit ${ctx.session.visits}`;
});
app.listen(process.env.PORT ?? 3000);
