// Like logins.mjs, but the stamps are in PostgreSQL, and the cluster only caches them. `pool` is a pool of pg.
// Create the table of login-stamps.sql first. See docs/guides/recipes.md.

import { randomUUID } from "node:crypto";
import { promisify } from "node:util";

export function userLogins(peer, pool) {
  const cache = peer.store("cached-login-stamps", {
    ttlMs: 3_600_000,
    whenFull: "evict",
    journal: false,
  });
  const stampOf = (user) =>
    cache.getOrSet(user, async () => {
      const { rows } = await pool.query("select stamp from login_stamps where user_id = $1", [
        user,
      ]);
      return rows[0]?.stamp ?? "first";
    });
  return {
    async logIn(request, user) {
      const stamp = await stampOf(user);
      await promisify(request.session.regenerate).call(request.session);
      Object.assign(request.session, { user, stamp });
      await promisify(request.session.save).call(request.session);
    },
    async logOutEverywhere(user) {
      const upsert =
        "insert into login_stamps values ($1, $2) on conflict (user_id) do update set stamp = $2";
      await pool.query(upsert, [user, randomUUID()]);
      await cache.delete(user);
    },
    check({ session }, _response, next) {
      if (session.user === undefined) return next();
      stampOf(session.user).then((stamp) => {
        if (stamp === session.stamp) next();
        else session.regenerate(next);
      }, next);
    },
  };
}
