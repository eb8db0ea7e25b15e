// A driver for unstorage: `createStorage({ driver: gossipDriver(peer) })`.

export function gossipDriver(peer, name = "unstorage") {
  const store = peer.store(name);
  const get = async (key) => (await store.get(key)) ?? null;
  const set = (key, value, { ttl } = {}) =>
    store.set(key, value, { ttlMs: ttl ? ttl * 1000 : Infinity });
  return {
    name: "gossip",
    hasItem: async (key) => (await store.get(key)) !== undefined,
    getItem: get,
    getItemRaw: get,
    setItem: set,
    setItemRaw: set,
    removeItem: (key) => store.delete(key),
    clear: (prefix = "") => store.clear({ prefix }),
    async getKeys(prefix) {
      const keys = [];
      for await (const key of store.keys({ prefix })) keys.push(key);
      return keys;
    },
  };
}
