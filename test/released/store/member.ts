// A child process that holds a store during an upgrade test, and makes store calls on its parent's request.

import type * as Gossip from "gossip";
import { serve } from "../../support/child.js";

const [url = "", json = ""] = process.argv.slice(2);
const { Peer }: typeof Gossip = await import(url);
const peer = await Peer.start(JSON.parse(json));
const errors: string[] = [];
const store = peer.store("sessions", {
  timeoutMs: 60_000,
  onError: ({ code, message }) => errors.push(`${code}: ${message}`),
});

serve({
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
  async startAdmin(adminUrl: string) {
    const { startAdmin } = await import(adminUrl);
    return (await startAdmin(peer, { address: "127.0.0.1:0", hasStoreAccess: true })).address;
  },
  stats: () => peer.storeStats()[0],
  errors: () => errors,
  leave: () => peer.leave(),
  stop: () => peer.stop(),
});
