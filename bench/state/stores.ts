// One client of each key-value store, at default options, behind one interface.

const NAME = "settings";

export interface Store {
  /** Where the other clients connect. */
  readonly address: string;
  set(key: string, value: Buffer): unknown;
  /** Sets keys, and resolves once the store has them. */
  fill(keys: readonly string[], value: Buffer): Promise<unknown>;
  /** Reports each write of one key. */
  watch(key: string, onValue: (value: Uint8Array) => void): Promise<unknown>;
  /** Resolves with the number of keys, once this process holds them all. */
  load(): Promise<number>;
  close(): Promise<unknown>;
}

/** Each loads its library, and returns the function that connects. */
export const STORES: Readonly<
  Record<string, () => Promise<(address: string | undefined) => Promise<Store>>>
> = {
  async gossip() {
    const { Peer } = await import("gossip");
    return async (seed) => {
      const peer = await Peer.start({ address: "127.0.0.1:0", seeds: seed ? [seed] : [] });
      const map = peer.map(NAME);
      return {
        address: peer.address,
        set: (key, value) => map.set(key, value),
        fill: (keys, value) => {
          for (const key of keys) map.set(key, value);
          return map.delete("filled", { seenBy: "all", timeoutMs: 60_000 });
        },
        watch: async (prefix, onValue) => {
          void (async () => {
            for await (const { value } of map.watch({ prefix })) if (value) onValue(value);
          })();
          await peer.ready();
        },
        load: () => map.ready().then(() => map.size),
        close: () => peer.leave(),
      };
    };
  },

  async nats() {
    const [{ connect }, { Kvm }] = [
      await import("@nats-io/transport-node"),
      await import("@nats-io/kv"),
    ];
    return async (address = "") => {
      const nats = await connect({ servers: address });
      const kv = await new Kvm(nats).create(NAME);
      return {
        address,
        set: (key, value) => kv.put(key, value),
        fill: async (keys, value) => {
          for (let at = 0; at < keys.length; at += 1_000) {
            await Promise.all(keys.slice(at, at + 1_000).map((key) => kv.put(key, value)));
          }
        },
        watch: async (key, onValue) => {
          const entries = await kv.watch({ key });
          void (async () => {
            for await (const { value } of entries) onValue(value);
          })();
        },
        load: async () => {
          const all = new Map<string, Uint8Array>();
          for await (const { key, value, delta } of await kv.watch()) {
            all.set(key, value);
            if (delta === 0) break;
          }
          return all.size;
        },
        close: () => nats.close(),
      };
    };
  },

  async redis() {
    const { Redis } = await import("ioredis");
    return async (address = "") => {
      const redis = new Redis(`redis://${address}`);
      await redis.ping();
      return {
        address,
        // The notification carries the value, so that a reader needs no second round trip.
        set: (key, value) => redis.pipeline().hset(NAME, key, value).publish(key, value).exec(),
        fill: (keys, value) => redis.hset(NAME, new Map(keys.map((key) => [key, value]))),
        watch: (key, onValue) => {
          redis.on("messageBuffer", (_, value) => onValue(value));
          return redis.subscribe(key);
        },
        load: async () => Object.keys(await redis.hgetallBuffer(NAME)).length,
        close: () => redis.quit(),
      };
    };
  },
};
