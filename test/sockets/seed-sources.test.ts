import { dnsSrv, type Peer } from "gossip";
import { expect, test } from "vitest";
import { askSource } from "../../src/peer/discovery/seed-source.js";
import { startDnsServer } from "../support/dns-server.js";
import { eventually } from "../support/eventually.js";
import { expectAllSeeAll, startPeer } from "../support/peers.js";

const cluster = "shop";
const stateOf = (peer: Peer) => peer.seeds()[0]?.source;

test.each(["main", "worker"] as const)(
  "each new result of a seed source replaces that source's previous seeds, but removes no members (detector: %s)",
  async (detector) => {
    const [a, b] = await Promise.all([startPeer({ cluster }), startPeer({ cluster })]);
    let answer = [a.address];
    const registry = async () => answer;
    const peer = await startPeer({ cluster, detector, seeds: [registry] });
    await eventually(() => expectAllSeeAll([a, peer]));
    answer = [b.address];
    await eventually(() => expectAllSeeAll([a, b, peer]));
    expect(peer.seeds()).toMatchObject([
      { seed: "source 1 (registry)", source: { addresses: [b.address], error: undefined } },
    ]);
  },
);

test("when a seed source throws, the peer keeps the seeds from the source's last result, and shows the error in peer.seeds()", async () => {
  const other = await startPeer({ cluster });
  let polls = 0;
  const source = () => {
    if (polls++ > 0) throw new Error("throttled");
    return [other.address];
  };
  const peer = await startPeer({ cluster, seeds: [source] });
  await eventually(() => {
    expect(stateOf(peer)).toMatchObject({ addresses: [other.address], error: "throttled" });
    expectAllSeeAll([other, peer]);
  });
});

test.each([
  [undefined, "it returned undefined: return an array of host:port"],
  ["a:1", 'it returned "a:1": return an array of host:port'],
  [[{}, "a b"], "2 of its 2 items are not a host:port, such as a value of type object"],
  [new Array(1_000_000).fill("a:1"), "it returned 1000000 addresses: return at most 10000"],
])(
  "an invalid result of a seed source is reported in peer.seeds(), and the peer does not become ready (case %#)",
  async (answer, error) => {
    const peer = await startPeer({ cluster, seeds: [async () => answer as never] });
    await eventually(() => expect(stateOf(peer)).toMatchObject({ addresses: [], error }));
    await expect(peer.ready({ timeoutMs: 10 })).rejects.toThrow(error);
  },
);

test("a peer uses the valid addresses that a seed source returns, and adds its own port to any address without one", async () => {
  const wait = { timeoutMs: 1, polling: new AbortController() };
  const source = () => [" a\r", "", "b:1", null] as string[];
  expect(await askSource(source, 7000, wait, { setTimer: () => () => {} })).toEqual({
    addresses: ["a:7000", "b:1"],
    error: "1 of its 4 items are not a host:port, such as null",
  });
});

test("a seed source that hangs is aborted at its timeout, and when the peer stops", async () => {
  const signals: AbortSignal[] = [];
  const hang = (signal: AbortSignal) => new Promise<never>(() => signals.push(signal));
  const setTimer = (call: () => void) => {
    queueMicrotask(call);
    return () => {};
  };
  const wait = { timeoutMs: 10_000, polling: new AbortController() };
  const { error } = await askSource(hang, 1, wait, { setTimer });
  expect(error).toBe("it did not answer within 10000 ms");
  const peer = await startPeer({ cluster, seeds: [hang] });
  await eventually(() => expect(signals).toHaveLength(2));
  await peer.stop();
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});

test("a peer whose seed source finds no other peer becomes the first member", {
  tags: "slow",
}, async () => {
  const named: Peer = await startPeer({
    cluster,
    seeds: [() => [named.address.replace("127.0.0.1", "localhost")]],
  });
  const empty = await startPeer({ cluster, seeds: [() => []] });
  expect(empty.health().isJoined).toBe(false);
  await Promise.all([named.ready(), empty.ready()]);
});

test("a peer with a seed source does not start without a cluster name, keys or TLS", async () => {
  await expect(startPeer({ seeds: [() => []] })).rejects.toThrow("requires cluster, keys or tls");
});

test("dnsSrv with its own DNS servers resolves an SRV target to an IP address, but keeps the host name if the peer's lookup finds the same address or the servers do not know the name", async () => {
  const records = { "shop.test": ["a.test:1", "b.test:1", "c.test:1"], "none.test": [":0"] };
  const ips = (name, family) => (family === 4 && name !== "c.test" ? ["127.0.0.1"] : []);
  const servers = [await startDnsServer(ips, records)];
  const seeds = ["shop.test", "none.test"].map((name) => dnsSrv(name, { servers }));
  const peer = await startPeer({
    cluster,
    seeds,
    lookup: async (name) => (name === "b.test" ? ["127.0.0.1"] : []),
  });
  await eventually(() => {
    expect(stateOf(peer)?.addresses.join()).toMatch(/^127.0.0.1:1,b.test\.?:1,c.test\.?:1$/);
    expect(peer.seeds()[1]?.source?.error).toContain("no such service");
  });
});

test("dnsSrv joins through the targets of the SRV records, and reports a missing record", async () => {
  const other = await startPeer({ cluster });
  const records = { "_gossip._tcp.shop.test": [other.address.replace("127.0.0.1", "localhost")] };
  const servers = [await startDnsServer(() => [], records)];
  const seeds = ["_gossip._tcp.shop.test", "none.test"].map((name) => dnsSrv(name, { servers }));
  const peer = await startPeer({ cluster, seeds });
  await eventually(() => {
    expectAllSeeAll([other, peer]);
    expect(peer.seeds()).toMatchObject([
      { seed: "srv://_gossip._tcp.shop.test", ended: { type: "answered" } },
      { source: { error: expect.stringContaining("no SRV record for none.test (ENOTFOUND)") } },
    ]);
  });
});
