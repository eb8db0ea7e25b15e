// Tests presence (entries that end with their member's process) over real gRPC on loopback.

import * as v from "valibot";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { unusedAddress } from "../support/hosts.js";
import { errorCodeOf, restartPeer, startCluster, startPeer } from "../support/peers.js";

const schema = v.object({ room: v.string() });
const online = (peer) => peer.presence("online", { schema });

test("each member has its own presence entry for a key, and a new member has all entries after ready()", async () => {
  const [a, b] = await startCluster(2);
  online(a).set("ann", { room: "1" });
  online(b).set("ann", { room: "2" });
  online(b).set("__proto__", { room: "3" });
  expect(online(a).get("ann")).toEqual([{ member: a.address, value: { room: "1" } }]);
  const newcomer = online(await startPeer({ seeds: [a.address] }));
  await newcomer.ready();
  expect(newcomer.size).toBe(2);
  expect(newcomer.get("ann")).toHaveLength(2);
  expect(newcomer.entries({ prefix: "_" })).toEqual([
    ["__proto__", [{ member: b.address, value: { room: "3" } }]],
  ]);
  online(a).delete("ann");
  await online(a).ready();
  expect(newcomer.get("ann")).toEqual([{ member: b.address, value: { room: "2" } }]);
  expect(a.stateStats()).toMatchObject([{ kind: "presence", name: "online", size: 2 }]);
});

test.each(["leave", "stop", "restart"])(
  "a member's presence entries are removed after a %s of that member",
  async (end) => {
    const [a, b] = await startCluster(2);
    const events = online(a).watch();
    const entry = { key: "bob", member: b.address };
    online(b).set("bob", { room: "1" });
    expect((await events.next()).value).toEqual({ type: "set", ...entry, value: { room: "1" } });
    const own = online(b);
    await (end === "leave" ? b.leave() : b.stop());
    if (end === "restart") await restartPeer(b.address, { seeds: [a.address] });
    expect((await events.next()).value).toEqual({ type: "delete", ...entry });
    expect(online(a).has("bob")).toBe(false);
    own.delete("bob");
    expect(() => own.set("bob", { room: "1" })).toThrow(/stopped/);
  },
);

test("a slow reader of presence.watch() gets the existing entries, and then only the latest state of each changed entry", async () => {
  const peer = await startPeer();
  const users = online(peer);
  users.set("u-1", { room: "first" });
  users.set("other", { room: "first" });
  const events = users.watch({ prefix: "u-" });
  expect((await events.next()).value).toMatchObject({ key: "u-1", value: { room: "first" } });
  for (let count = 0; count < 1_000; count += 1) {
    users.set("u-2", { room: `${count}` });
    users.set(`u-passing-${count}`, { room: "" });
    users.delete(`u-passing-${count}`);
  }
  users.delete("u-1");
  await peer.stop();
  const rest = [];
  for await (const { type, key, value } of events) rest.push([type, key, value]);
  expect(rest).toEqual([
    ["set", "u-2", { room: "999" }],
    ["delete", "u-1", undefined],
  ]);
});

test("presence.set() and presence.delete() reject an options argument instead of ignoring it", async () => {
  const users = online(await startPeer());
  expect(() => users.set("ann", { room: "1" }, { seenBy: "all" })).toThrow(/await ready/);
  expect(() => users.delete("ann", { seenBy: "all" })).toThrow(/await ready/);
  expect(users.size).toBe(0);
});

test("aborting its signal ends presence.watch()", async () => {
  const controller = new AbortController();
  const next = online(await startPeer())
    .watch({ signal: controller.signal })
    .next();
  controller.abort();
  expect(await next).toEqual({ done: true, value: undefined });
});

test("a presence value that fails the schema is reported as invalid and omitted from entries()", async () => {
  const [a, b] = await startCluster(2);
  b.presence("online", { schema: v.number() }).set("ann", 1);
  await eventually(() => expect(online(a).has("ann")).toBe(true));
  expect(online(a).entries()).toEqual([]);
  expect(a.stats().invalidStateReads).toBe(1);
  expect((await online(a).watch().next()).value).toMatchObject({ type: "invalid", key: "ann" });
});

test("presence.ready() does not resolve before the peer has joined, and rejects when the peer stops", async () => {
  const gone = await unusedAddress();
  const peer = await startPeer({ seeds: [gone] });
  expect(await errorCodeOf(online(peer).ready({ timeoutMs: 100 }))).toBe("NOT_READY");
  const waits = [online(peer).ready(), peer.map("flags").ready()];
  await peer.stop();
  for (const wait of waits) expect(await errorCodeOf(wait)).toBe("STOPPED");
});
