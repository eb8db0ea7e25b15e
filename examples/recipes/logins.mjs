// Logs out all sessions of a user. Add `check` as the middleware after express-session. `user` is a string.
// See docs/guides/recipes.md.

import { randomUUID } from "node:crypto";
import { promisify } from "node:util";

export function userLogins(peer) {
  const stamps = peer.store("login-stamps");
  return {
    async logIn(request, user) {
      const stamp = await stamps.getOrSet(user, () => randomUUID());
      await promisify(request.session.regenerate).call(request.session);
      Object.assign(request.session, { user, stamp });
      await promisify(request.session.save).call(request.session);
    },
    logOutEverywhere: (user) => stamps.set(user, randomUUID()),
    check({ session }, _response, next) {
      if (session.user === undefined) return next();
      stamps.get(session.user).then((stamp) => {
        if (stamp !== undefined && stamp === session.stamp) next();
        else session.regenerate(next);
      }, next);
    },
  };
}
