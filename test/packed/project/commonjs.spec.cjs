// Tests the package from CommonJS, under Jest with no configuration.

const { Peer } = require("gossip");
const { keyvStore } = require("gossip/keyv");

const { test, expect } = globalThis;

test.each(["admin", "express-session", "http", "metrics", "next", "rate-limit", "simulator"])(
  "gossip/%s loads with `require`",
  (name) => {
    expect(Object.keys(require(`gossip/${name}`))).not.toEqual([]);
  },
);

test("two peers share a cache: a value set through one peer's `keyvStore` is read through the other's", async () => {
  const first = await Peer.start({ address: "127.0.0.1:0", detector: "worker" });
  const second = Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
  await keyvStore(second).set("tea", "green");
  expect(await keyvStore(first).get("tea")).toBe("green");
  await (await second).leave();
  await first.stop();
}, 120_000);
