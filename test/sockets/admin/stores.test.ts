// The keys of stores through the admin service.

import { expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { clientOf, serve } from "./clients.js";

const KEY = { store: "carts", key: "ada" };
const bytesValue = (size: number) =>
  ({ kind: { case: "data", value: new Uint8Array(size) } }) as const;
const first = (stream: AsyncIterable<unknown>) => stream[Symbol.asyncIterator]().next();

/** A client at a member that holds nothing. */
async function startHolders(count: number, options = {}) {
  const [agent, ...holders] = await startCluster(1 + count);
  const stores = holders.map((peer) => peer.store("carts", options));
  await Promise.all(stores.map((store) => store.ready()));
  await eventually(() => expect(agent.storeStats()[0].holders).toHaveLength(count));
  const client = clientOf(await serve(agent, { hasStoreAccess: true }));
  return { agent, holders, store: stores[0], client };
}

test.each([
  ["--admin-stores", {}],
  ["--admin-token-file", { hasStoreAccess: true, token: "a-token-of-sixteen-letters" }],
  ["--read-only", { hasStoreAccess: true, isReadOnly: true }],
  ['"carts" is unknown, because no member holds it: is it "cart"?', { hasStoreAccess: true }],
])("every call says what is missing, and creates no store: %s", async (missing, options) => {
  const peer = await startPeer();
  peer.store("cart");
  const client = clientOf(await serve(peer, options));
  for (const call of ["getStoreEntry", "setStoreEntry", "deleteStoreEntry", "importStore"])
    await expect(client[call](KEY)).rejects.toThrow(missing);
  for (const call of ["listStoreKeys", "exportStore"])
    await expect(first(client[call](KEY))).rejects.toThrow(missing);
  expect(peer.storeStats().map(({ name }) => name)).toEqual(["cart"]);
});

test("a write takes the holders' lifetime, a version and the largest value, and fixes no option", async () => {
  const options = { ttlMs: 3_600_000, whenFull: "evict" } as const;
  const { agent, store, client } = await startHolders(1, options);
  await client.setStoreEntry({ ...KEY, value: bytesValue(2 ** 20) });
  expect((await store.entry("ada")).expiresAt - Date.now()).toBeCloseTo(3_600_000, -5);
  const { version } = await client.getStoreEntry(KEY);
  const change = { ...KEY, value: bytesValue(1), ttl: {}, ifVersion: version };
  expect((await client.setStoreEntry(change)).written).toBe(true);
  expect((await client.setStoreEntry(change)).written).toBe(false);
  expect(await store.entry("ada")).toMatchObject({ value: Uint8Array.of(0), expiresAt: undefined });
  expect(await agent.store("carts", options).delete("ada")).toBe(true);
});

test("an export has every key once, although a holder stops during it", async () => {
  const { agent, holders, store, client } = await startHolders(3);
  const keys = Array.from({ length: 2_000 }, (_, index) => `key ${index}`);
  await Promise.all(keys.map((key) => store.set(key, 1)));
  await eventually(() => expect(agent.storeStats()[0].shardsWithoutBackup).toBe(0));
  let file = "";
  for await (const { text, keys: count } of client.exportStore(KEY)) {
    if (count > 0) await holders[1].stop();
    file += text;
  }
  expect(file.match(/key \d+/g).sort()).toEqual(keys.sort());
});
