// Checks that a callback runs in the AsyncLocalStorage context of the call that supplied it, and never in that of
// another call. A codec that decodes a value runs outside any caller's context.

import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { json, type Peer } from "gossip";
import { invalidator } from "gossip/events";
import { pubSubClient } from "gossip/pubsub";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCluster, startPeer } from "../support/peers.js";

const storage = new AsyncLocalStorage<string>();
const fail = () => Promise.reject(new Error("failed"));

const codecThatCalls = (decode: () => void) => ({ codec: { encode: json().encode, decode } });

const inRequest = <Result>(call: () => Result) => storage.run("request", call);

/** A test case. It passes the function `note` to the library as a callback, and then makes the library call `note`. */
type Cause = (note: () => void, peer: Peer, other: Peer) => unknown;

const CALLBACKS: Record<string, Cause> = {
  "a singleton": async (note) => (await inRequest(startPeer)).singleton("job", note),
  "a singleton after a crash": async (note, peer, other) => {
    await new Promise((resolve) => other.singleton("job", resolve));
    peer.singleton("job", note);
    await other.stop();
  },
  "a shard's open": async (note) =>
    (await inRequest(startPeer)).shards("carts", { count: 1, open: note }),
  "a shard's close": async (note) => {
    const peer = await inRequest(startPeer);
    await new Promise((open) => peer.shards("carts", { count: 1, open, close: note }));
    await inRequest(() => peer.stop());
  },
  onError: async (note) => (await inRequest(startPeer)).singleton("job", fail, { onError: note }),
  "a logger": (note) => startPeer({ logger: { debug: note, info: note, warn: note, error: note } }),
  "a health check": (note) => startPeer({ health: { check: note } }),
  "a seed source": (note) => startPeer({ cluster: "shop", seeds: [() => note() ?? []] }),
  "the condition of a wait": (note, peer) => {
    void peer.waitFor(() => peer.info.name === "new" && (note() ?? true));
    inRequest(() => peer.update({ name: "new" }));
  },
  "a pub/sub listener": async (note, peer) => {
    const client = inRequest(() => pubSubClient(peer));
    client.on("message", note).once("message", note);
    await client.subscribe("news");
    await inRequest(() => client.publish("news", "text"));
  },
  "an invalidated cache": (note, peer, other) => {
    invalidator(peer, "users", { delete: note, clear: note });
    invalidator(other, "users", new Map())("key");
  },
};

const CODECS: Record<string, Cause> = {
  "a subscription's codec": (note, peer) => {
    void peer.topic("news", codecThatCalls(note)).subscribe().next();
    peer.topic("news", { codec: json() }).publish(1);
  },
  "a watcher's codec": (note, peer) => {
    void peer.map("flags", codecThatCalls(note)).watch().next();
    peer.map("flags", { codec: json() }).set("key", 1);
  },
  "a store's codec": async (note, peer) => {
    await peer.store("cache", { codec: json() }).set("key", 1);
    await peer.store("cache", codecThatCalls(note)).take("key");
  },
};

async function contextsSeen(cause: Cause): Promise<unknown[]> {
  const seen = new Set<string | undefined>();
  await inRequest(async () => {
    const [peer, other] = await startCluster(2);
    await storage.run("supplier", cause, () => void seen.add(storage.getStore()), peer, other);
  });
  await expect.poll(() => seen.size).toBeGreaterThan(0);
  return [...seen];
}

test.each(Object.entries(CALLBACKS))(
  "the library runs a callback in the AsyncLocalStorage context of the call that supplied the callback (%s)",
  async (_, cause) => {
    expect(await contextsSeen(cause)).toEqual(["supplier"]);
  },
);

test.each(Object.entries(CODECS))(
  "%s runs outside the AsyncLocalStorage context of any caller",
  async (_, cause) => {
    expect(await contextsSeen(cause)).toEqual([undefined]);
  },
);

test("a pub/sub client's listeners can be listed and removed as on any EventEmitter", async () => {
  const client = pubSubClient(await startPeer());
  const listener = vi.fn();
  client.once("message", listener).on("message", listener);
  client.emit("message", "news", "text");
  expect(client.listeners("message")).toEqual([listener]);
  client.emit("message", "news", "text");
  expect(listener.mock.contexts).toEqual([client, client, client]);
  client.off("message", listener).once("message", listener).off("message", listener);
  expect(client.listenerCount("message")).toBe(0);
});

test("an AsyncLocalStorage context that a singleton's function enters does not leak into the function's next invocation", async () => {
  const seen: unknown[] = [];
  const work = () => {
    seen.push(storage.getStore());
    storage.enterWith("run");
    return fail();
  };
  (await startPeer()).singleton("job", work, { onError: () => {} });
  await expect.poll(() => seen.slice(0, 2)).toStrictEqual([undefined, undefined]);
});

test("getOrSet runs a loader and emits its trace events in the caller's own async context, even after waiting for another caller's load", async () => {
  const store = (await startPeer()).store("cache");
  const fills: unknown[] = [];
  const onStart = ({ operation }) => operation === "fill" && fills.push(storage.getStore());
  subscribe("gossip:start", onStart);
  onTestFinished(() => void unsubscribe("gossip:start", onStart));
  void storage.run("first", () => store.getOrSet("key", fail));
  const loaded = storage.run("second", () => store.getOrSet("key", () => storage.getStore()));
  expect(await loaded).toBe("second");
  expect(fills.at(-1)).toBe("second");
});

/**
 * Tracks a context the way cls-hooked does: each async resource keeps the context in which it was created, until it is
 * destroyed.
 */
function hookedContext() {
  const contexts = new Map<number, unknown>();
  const entered: unknown[] = [];
  let active: unknown;
  const hook = createHook({
    init: (id) => contexts.set(id, active),
    before: (id) => {
      entered.push(active);
      active = contexts.get(id) ?? active;
    },
    after: () => {
      active = entered.pop();
    },
    destroy: (id) => contexts.delete(id),
  }).enable();
  onTestFinished(() => void hook.disable());
  const run = (name: string, call: () => unknown) => {
    active = name;
    const result = call();
    active = undefined;
    return result;
  };
  return { run, current: () => active };
}

test.each(["getOrSet", "update"])(
  "the callback of store.%s() runs in its own call's context when contexts are tracked with async_hooks",
  async (method) => {
    const [peer, holder] = await startCluster(2);
    await holder.store("cache").ready();
    const store = peer.store("cache", { hold: false });
    const { run, current } = hookedContext();
    const names = ["ada", "bob", "eve"];
    const seen: unknown[] = [];
    const noteAndFail = () => {
      seen.push(current());
      throw new Error("failed");
    };
    await Promise.allSettled(names.map((name) => run(name, () => store[method]("k", noteAndFail))));
    expect(seen).toEqual(names);
  },
);
