// A service that continuously writes to a shared settings map, and lists its connected users in a presence set.

import * as v from "valibot";
import { runApplication } from "./application.js";

const USERS = 500;

runApplication(async (peer, name) => {
  const settings = peer.map("settings", { schema: v.number() });
  const online = peer.presence("online", { schema: v.string() });
  for (let user = 0; user < USERS; user += 1) online.set(`${name}-${user}`, "lobby");
  await Promise.all([settings.ready(), online.ready()]);
  const atStart = settings.keys();
  const confirmed = [];
  let isStopping = false;
  const writing = (async () => {
    while (!isStopping) {
      const key = `${name}-${confirmed.length}`;
      await settings.set(key, confirmed.length, { seenBy: "all", timeoutMs: 60_000 });
      confirmed.push(key);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  })();
  return {
    atStart: () => atStart,
    confirmed: () => confirmed,
    keys: () => settings.keys(),
    gateways: () => online.size / USERS,
    async stop() {
      isStopping = true;
      await writing;
      // This write is deliberately not awaited: leave() must deliver it to the other members.
      settings.set(`${name}-last`, 0);
      await peer.leave();
      return [...confirmed, `${name}-last`];
    },
  };
});
