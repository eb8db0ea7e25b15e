// A child process that holds a store, a map and sessions during an upgrade test, and makes calls on its parent's request.

import type * as Gossip from "gossip";
import { serve } from "../../support/child.js";

const [url = "", sessionsUrl = "", json = ""] = process.argv.slice(2);
const { Peer }: typeof Gossip = await import(url);
const peer = await Peer.start(JSON.parse(json));
const errors: string[] = [];
const store = peer.store("ledger", {
  timeoutMs: 60_000,
  onError: ({ code, message }) => errors.push(`${code}: ${message}`),
});
const map = peer.map("ledger");
const sessions = (await import(sessionsUrl)).sessionStore(peer, { timeoutMs: 60_000 });

serve({
  async setEntry(key: string) {
    await map.ready();
    await map.set(key, Uint8Array.of(1), { seenBy: "all" });
  },
  mapKeys: () => map.ready().then(() => map.keys()),
  logIn: (id: string) => sessions.set(id, { cookie: {}, user: id }),
  logOut: (id: string) => sessions.destroy(id),
  users: async () => (await sessions.all()).map(({ user }) => user),
  address: () => peer.address,
  set: (key: string, value: unknown, options: object) => store.set(key, value, options),
  increment: async (key: string) => (await store.increment(key)).value,
  touch: (key: string, ttlMs: number) => store.touch(key, ttlMs),
  delete: (key: string) => store.delete(key),
  clear: (prefix: string) => store.clear({ prefix }),
  entries: (keys: string[]) => Promise.all(keys.map((key) => store.entry(key))),
  async keys() {
    const keys: string[] = [];
    for await (const key of store.keys()) keys.push(key);
    return keys;
  },
  stats: () => peer.storeStats(),
  errors: () => errors,
  leave: () => peer.leave(),
});
