// Tests key ownership, and how readiness, health checks and cordons decide which members get keys. Uses real gRPC on
// loopback.

import { GossipError, type Peer } from "gossip";
import { readinessOf } from "gossip/http";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { unusedAddress } from "../support/hosts.js";
import { errorCodeOf, startCluster, startPeer } from "../support/peers.js";

const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`);

function ownersBy(peer: Peer): (string | undefined)[] {
  return KEYS.map((key) => peer.owner(key)?.address);
}

test("all peers agree on the owners of keys, and a cordoned member owns no keys but stays a member", async () => {
  const [a, b, c] = await startCluster(3);
  // Poll until the assertion passes, because with `detector: "worker"` the key owners can lag behind the member list
  // that `members()` returns.
  await eventually(() => {
    expect(new Set(ownersBy(a)).size).toBe(3);
    expect(ownersBy(b as Peer)).toEqual(ownersBy(a));
  });
  expect(a.epoch).toBe(b?.epoch);
  expect(KEYS.filter((key) => a.isOwner(key))).toEqual(
    KEYS.filter((key) => b?.owner(key)?.address === a.address),
  );
  void b?.cordon("new disks");
  const address = b?.address ?? "";
  await eventually(() => expect(c?.members().get(address)?.phase).toBe("cordoned"));
  expect(c?.members().get(address)).toMatchObject({
    status: "live",
    reason: "new disks",
    info: { name: b?.info.name },
  });
  expect(ownersBy(c as Peer)).not.toContain(address);
  await eventually(() => expect(a.members({ where: "not cordoned" }).size).toBe(2));
  b?.uncordon();
  await eventually(() => expect(ownersBy(c as Peer)).toContain(address));
});

test("a request with a key runs only at the key's owner, and fails with NOT_OWNER at another member", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const ran: string[] = [];
  for (const peer of [a, b]) peer.handle("put", {}, () => void ran.push(peer.address));
  const key = KEYS.find((each) => a.owner(each)?.address === b.address) ?? "";
  expect(await errorCodeOf(a.request(a.address, "put", 1, { key }))).toBe("NOT_OWNER");
  expect(await errorCodeOf(a.request(b.address, "put", 1, { key, epoch: "another" }))).toBe(
    "NOT_OWNER",
  );
  const noText = { key: 5 as unknown as string };
  expect(await errorCodeOf(a.request(b.address, "put", 1, noText))).toBe("INVALID_OPTION");
  expect(ran).toEqual([]);
  await a.request(b.address, "put", 1, { key, epoch: a.epoch });
  await a.requestOwner(key, "put", 1);
  expect(ran).toEqual([b.address, b.address]);
  // After the owner is cordoned, the request goes to the next owner.
  void b.cordon();
  await a.requestOwner(key, "put", 1);
  expect(ran.at(-1)).toBe(a.address);
});

test("peer.moves() yields a key's current owner first, and then each change of owner", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const key = KEYS.find((each) => a.owner(each)?.address === b.address) ?? "";
  const moves = a.moves({ keys: [key] });
  expect((await moves.next()).value).toEqual({ key, from: undefined, to: b.address });
  await (b as Peer).leave();
  expect((await moves.next()).value).toEqual({ key, from: b.address, to: a.address });
  await a.stop();
  expect((await moves.next()).done).toBe(true);
});

test("a key has no owner until minMembers members are ready", async () => {
  const a = await startPeer({ minMembers: 2 });
  expect(a.owner("key")).toBeUndefined();
  expect(await errorCodeOf(a.requestOwner("key", "put", 1, { timeoutMs: 50 }))).toBe("NOT_OWNER");
  const b = await startPeer({ minMembers: 2, seeds: [a.address] });
  await a.waitFor((members) => members.size === 2);
  expect(a.owner("key")).toBeDefined();
  expect(a.owners("key", { count: 5 })).toHaveLength(2);
  expect(b.owners("key", { count: 5, where: () => false })).toEqual([]);
  expect(() => a.owners("key", { count: 0 })).toThrow(GossipError);
});

test('peer.owners() with spread: "zone" picks owners from different zones, even if a member\'s weight is not a number', async () => {
  const zones = ["a", "a", "b", "b"];
  const first = await startPeer({ info: { name: "0", metadata: { zone: "a", weight: "NaN" } } });
  const seeds = [first.address];
  for (const zone of zones.slice(1))
    await startPeer({ seeds, info: { name: zone, metadata: { zone } } });
  await first.waitFor((members) => members.size === 4);
  for (const key of KEYS) {
    const owners = first.owners(key, { count: 2, spread: "zone" });
    expect(new Set(owners.map(({ info }) => info.metadata?.["zone"]))).toEqual(new Set(["a", "b"]));
  }
});

test('a peer with ready: "manual" stays in the joining phase until setReady() is called', async () => {
  const first = await startPeer({ ready: "auto" });
  await first.ready({ timeoutMs: 60_000 });
  const second = await startPeer({ ready: "manual", seeds: [first.address] });
  await first.waitFor((members) => members.get(second.address)?.phase === "joining");
  expect(await errorCodeOf(second.ready({ timeoutMs: 50 }))).toBe("NOT_READY");
  second.setReady();
  await second.ready({ timeoutMs: 60_000 });
  await first.waitFor((members) => members.get(second.address)?.phase === "ready");
  expect(first.members().get(second.address)?.info).toEqual(second.info);
});

test("peer.ready() names the unresponsive seed in its timeout error, and rejects with the abort reason if its signal aborts", async () => {
  const seed = await unusedAddress();
  const peer = await startPeer({ seeds: [seed] });
  await eventually(async () => {
    const error = await peer.ready({ timeoutMs: 10 }).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: "NOT_READY", message: expect.stringContaining(seed) });
  });
  const controller = new AbortController();
  const waiting = peer.ready({ signal: controller.signal });
  controller.abort(new Error("enough"));
  await expect(waiting).rejects.toThrow("enough");
});

test("a peer with a health check becomes ready only after the check has passed", async () => {
  const other = await startPeer();
  let pass = (): void => {};
  const check = () => new Promise<void>((resolve) => (pass = resolve));
  const peer = await startPeer({ seeds: [other.address], health: { check, timeoutMs: 60_000 } });
  const seen = () => other.members().get(peer.address)?.health;
  await eventually(() => expect(seen()).toBe("not-serving"));
  expect(await errorCodeOf(peer.ready({ timeoutMs: 1 }))).toBe("NOT_READY");
  pass();
  await peer.ready();
  await eventually(() => expect(seen()).toBe("serving"));
  peer.setHealth("no disk");
  await eventually(() => expect(other.members().get(peer.address)?.reason).toBe("no disk"));
});

test("a member whose health check fails or hangs is shown to others as not serving, and stays a member", async () => {
  let answer: () => unknown = () => true;
  const first = await startPeer();
  const checked = await startPeer({
    seeds: [first.address],
    health: { check: () => answer(), intervalMs: 20, timeoutMs: 50 },
  });
  const health = () => first.members().get(checked.address);
  await first.waitFor((members) => members.size === 2);
  for (const [broken, reason] of [
    [() => false, "its health check failed"],
    [() => "the disk is full", "the disk is full"],
    [() => Promise.reject(new Error("no database")), "no database"],
    [() => new Promise(() => {}), "its health check takes longer than 50 ms"],
  ] as const) {
    answer = broken;
    await eventually(() =>
      expect(health()).toMatchObject({ health: "not-serving", reason, status: "live" }),
    );
    expect(first.owner("key")?.address).toBe(first.address);
    answer = () => true;
    await eventually(() => expect(health()?.health).toBe("serving"));
  }
});

test("peer.update() changes only the given fields, and deletes metadata keys that are set to undefined", async () => {
  const peer = await startPeer({ info: { name: "a", metadata: { role: "api", zone: "a" } } });
  peer.update({ metadata: { zone: "b" } });
  expect(peer.info).toEqual({ name: "a", metadata: { role: "api", zone: "b" } });
  peer.update({ name: "b", metadata: { zone: undefined } });
  expect(peer.info).toEqual({ name: "b", metadata: { role: "api" } });
  void peer.cordon();
  peer.setInfo({ name: "c" });
  expect(peer.info).toEqual({ name: "c" });
  expect(peer.members().get(peer.address)?.phase).toBe("cordoned");
  expect(() => peer.update({ metadata: { "gossip.phase": "ready" } })).toThrow("which is reserved");
});

test("peer.watch() yields members as they start to match its filter, change and leave, and rejects if the filter throws", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const watch = a.watch({ where: "role=api" });
  b.update({ metadata: { role: "api" } });
  const joined = (await watch.next()).value;
  expect(joined).toMatchObject({ address: b.address, before: undefined });
  b.update({ metadata: { load: "2" } });
  expect((await watch.next()).value?.after?.info.metadata).toEqual({ role: "api", load: "2" });
  await (b as Peer).leave();
  expect((await watch.next()).value).toMatchObject({ address: b.address, after: undefined });
  const broken = a.watch({
    where: () => {
      throw new Error("a filter of one's own");
    },
  });
  await expect(broken.next()).rejects.toThrow("a filter of one's own");
});

test('a peer retries a health check that hangs, and its health stays "not-serving" while the checks pass only after their timeout', async () => {
  const hang = new Promise(() => {});
  let answer: () => unknown = () => hang;
  const peer = await startPeer({
    health: { check: () => answer(), intervalMs: 20, timeoutMs: 30 },
  });
  const health = () => peer.members().get(peer.address)?.health;
  await eventually(() => expect(health()).toBe("not-serving"));
  // Make each health check pass only when the next check starts. By then the earlier check has already timed out.
  const seen: unknown[] = [];
  let passPrevious = (): void => {};
  answer = () => {
    passPrevious();
    setImmediate(() => seen.push(health()));
    return new Promise<void>((resolve) => (passPrevious = resolve));
  };
  await eventually(() => expect(seen.length).toBeGreaterThan(3));
  expect(new Set(seen)).toEqual(new Set(["not-serving"]));
  answer = () => undefined;
  await eventually(() => expect(health()).toBe("serving"));
});

test("a peer with the maximum number of metadata keys can be cordoned, and is still listed by newcomers", async () => {
  const metadata = Object.fromEntries(Array.from({ length: 128 }, (_, key) => [`key-${key}`, "x"]));
  const full = await startPeer({ info: { name: "full", metadata } });
  void full.cordon(`${"x".repeat(199)}😀`);
  const newcomer = await startPeer({ seeds: [full.address] });
  const members = await newcomer.waitFor((all) => all.get(full.address)?.phase === "cordoned", {
    timeoutMs: 10_000,
  });
  expect(Object.keys(members.get(full.address)?.info.metadata ?? {})).toHaveLength(128);
  expect(members.get(full.address)?.reason?.isWellFormed()).toBe(true);
});

test("ready() and waitFor() reject with STOPPED when the peer stops, and ready(), request() and watch() reject invalid options", async () => {
  const peer = await startPeer({ ready: "manual" });
  const waiting = [peer.ready(), peer.waitFor(() => false)];
  expect(await errorCodeOf(peer.ready({ timeoutMs: Number.NaN }))).toBe("INVALID_OPTION");
  expect(await errorCodeOf(peer.request(peer.address, "x", 1, { key: "k", epoch: "" }))).toBe(
    "INVALID_OPTION",
  );
  expect(() => peer.watch({ where: "rtt < 5ms" })).toThrow("only in peer.members() and peer.ask()");
  await peer.stop();
  for (const promise of [...waiting, peer.ready({ timeoutMs: 1 })]) {
    expect(await errorCodeOf(promise)).toBe("STOPPED");
  }
});

test("members(), owners(), watch() and ask() throw if a filter string is passed in place of the options object", async () => {
  const peer = await startPeer();
  const filter = "role=api" as unknown as object;
  const calls = [
    () => peer.members(filter),
    () => peer.owners("key", filter),
    () => peer.watch(filter),
    () => peer.ask("x", undefined, filter),
  ];
  for (const call of calls) expect(call).toThrow('{ where: "role=api" }');
  expect(() => peer.handle("x", () => {})).toThrow(
    expect.objectContaining({ code: "INVALID_OPTION" }),
  );
});

test("on a peer that uses the legacy protocol, cordon() throws, and the peer still owns keys", async () => {
  const peer = await startPeer({ failureDetection: "immediate" });
  expect(() => peer.cordon()).toThrow("immediate");
  expect(peer.isOwner("key")).toBe(true);
  await peer.ready({ timeoutMs: 5_000 });
});

test.each(["leaves", "crashes"])(
  "the last remaining member owns all keys and is ready after the other member %s",
  async (how) => {
    const first = await startPeer({ ready: "auto" });
    const last = await startPeer({ ready: "auto", seeds: [first.address] });
    await Promise.all([first.ready(), last.ready()]);
    await eventually(() => expect(new Set(ownersBy(first))).toEqual(new Set(ownersBy(last))));
    await (how === "leaves" ? first.leave() : first.stop());
    expect(KEYS.filter((key) => first.isOwner(key))).toEqual([]);
    await eventually(() => expect(new Set(ownersBy(last))).toEqual(new Set([last.address])));
    expect(readinessOf(last)).toEqual({ isReady: true });
    if (how === "crashes") last.forget(first.address);
    await last.ready();
    expect(last.health()).toEqual({
      isJoined: true,
      stage: expect.any(String),
      score: expect.any(Number),
    });
    expect(last.isOwner("key")).toBe(true);
  },
);

test("peer.request() accepts a member object in place of an address, and rejects the epoch option without the key option", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  b.handle("name", {}, () => "b");
  const member = a.members().get(b.address) ?? expect.fail("it is listed");
  expect(await a.request(member, "name")).toBe("b");
  const lone = a.request(b.address, "name", undefined, { epoch: a.epoch });
  expect(await errorCodeOf(lone)).toBe("INVALID_OPTION");
});

test("requestOwner() works with a key of one megabyte, even after an owners() filter has thrown for that key", async () => {
  const peer = await startPeer();
  const key = "k".repeat(1 << 20);
  const where = (): boolean => {
    throw new Error("a wrong filter");
  };
  expect(() => peer.owners(key, { where })).toThrow("a wrong filter");
  peer.handle("echo", {}, () => "done");
  expect(await peer.requestOwner(key, "echo")).toBe("done");
});

test("a member refuses a request with NOT_OWNER if it loses ownership of the key while it validates the request", async () => {
  const peer = await startPeer();
  const validate = async (value: unknown) => {
    void peer.cordon();
    return { value };
  };
  peer.handle(
    "work",
    { schema: { "~standard": { version: 1, vendor: "test", validate } } },
    () => "ran",
  );
  const error = await peer.request(peer.address, "work", 1, { key: "a" }).catch((cause) => cause);
  expect(error).toMatchObject({ code: "NOT_OWNER", message: expect.stringContaining(peer.epoch) });
  expect(peer.stats().ownerRefusals).toBe(1);
});

test('a peer with ownsKeys: "auto" owns keys only if it has registered a handler or no peer has ownsKeys: "always"', async () => {
  const looker = await startPeer({ ownsKeys: "auto" });
  const seeds = [looker.address];
  const never = await startPeer({ ownsKeys: "never", seeds });
  await eventually(() => expect(new Set(ownersBy(never))).toEqual(new Set([looker.address])));
  const application = await startPeer({ seeds });
  await eventually(() => expect(new Set(ownersBy(looker))).toEqual(new Set([application.address])));
  expect(application.members().get(looker.address)?.phase ?? "ready").toBe("ready");
  looker.handle("work", {}, () => {});
  await eventually(() => expect(new Set(ownersBy(application)).size).toBe(2));
});

test("a member with an ownerId owns the same keys after it restarts at another address", async () => {
  const first = await startPeer({ ownerId: "a" });
  const placements: unknown[][] = [];
  for (let boot = 0; boot < 2; boot += 1) {
    const second = await startPeer({ ownerId: "b", seeds: [first.address] });
    await first.waitFor((members) => members.has(second.address) && members.size === 2);
    placements.push(KEYS.map((key) => first.owner(key)?.ownerId));
    await second.leave();
  }
  expect(new Set(placements[0])).toEqual(new Set(["a", "b"]));
  expect(placements[1]).toEqual(placements[0]);
});

test("key ownership methods consider only the members that match a `where` string, and requestOwner() refuses a `where` function", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  b.update({ metadata: { role: "store" } });
  b.handle("name", {}, () => "b");
  const where = "role=store";
  const key = KEYS.find((each) => a.isOwner(each)) ?? "";
  expect(await a.requestOwner(key, "name", undefined, { where })).toBe("b");
  expect([a.owner(key, { where })?.address, a.isOwner(key, { where })]).toEqual([b.address, false]);
  expect((await a.moves({ keys: [key], where }).next()).value?.to).toBe(b.address);
  const unsendable = { where: () => false } as never;
  expect(await errorCodeOf(a.requestOwner(key, "name", undefined, unsendable))).toBe(
    "INVALID_OPTION",
  );
});

test("a key's owner serves a request even if the sender's view of the owners (peer.epoch) differs, unless the request sets the epoch option", async () => {
  const owner = await startPeer({ minMembers: 1 });
  const asker = await startPeer({ minMembers: 3, seeds: [owner.address] });
  await Promise.all([owner, asker].map((peer) => peer.waitFor((members) => members.size === 2)));
  owner.handle("put", {}, () => "done");
  const key = KEYS.find((each) => owner.isOwner(each)) ?? "";
  expect(asker.epoch).not.toBe(owner.epoch);
  expect(await asker.request(owner.address, "put", 1, { key })).toBe("done");
  const strict = asker.request(owner.address, "put", 1, { key, epoch: asker.epoch });
  expect(await errorCodeOf(strict)).toBe("NOT_OWNER");
});

test("an idempotent requestOwner() call is retried at the key's new owner if ownership moves while the old owner's handler hangs", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  a.handle("get", {}, () => "a");
  b.handle("get", {}, () => new Promise(() => void b.cordon()));
  const key = KEYS.find((each) => b.isOwner(each)) ?? "";
  expect(await a.requestOwner(key, "get", 1, { idempotent: true, timeoutMs: 3_600_000 })).toBe("a");
});

test("peer.moves() tracks keys that are later added to or removed from the collection passed as its keys option", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const [dropped = "", added = ""] = KEYS.filter((each) => b.isOwner(each));
  const keys = new Map([[dropped, 1]]);
  const moves = a.moves({ keys });
  await moves.next();
  keys.set(added, 1).delete(dropped);
  await b.leave();
  expect((await moves.next()).value).toEqual({ key: added, from: b.address, to: a.address });
  await a.stop();
  expect((await moves.next()).done).toBe(true);
});
