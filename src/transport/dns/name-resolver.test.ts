import { createSocket } from "node:dgram";
import { once } from "node:events";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { useFakeTimers } from "../../../test/sockets/transport/fake-timers.js";
import { startDnsServer } from "../../../test/support/dns-server.js";
import { eventually } from "../../../test/support/eventually.js";
import { takeSharedThreads } from "../../../test/support/shared-threads.js";
import { TestNames } from "../../../test/support/test-names.js";
import { DnsQueries, type NameAnswer, NameResolver } from "./name-resolver.js";

const MAX_LOOKUPS = 64;

function answerOf(resolver: NameResolver, name: string): Promise<NameAnswer> {
  return new Promise((resolve) => resolver.lookup(name, resolve));
}

/**
 * Creates a resolver that sends real DNS queries to `server`. `candidates` expands a name into the names to query, as a
 * search list would.
 */
function resolverAt(
  server: string | string[],
  candidates = (name: string) => [name],
): NameResolver {
  return new NameResolver({
    files: { addressesOf: () => [], candidatesOf: candidates },
    newQueries: () => new DnsQueries([server].flat()),
  });
}

/** Starts a name server that answers every query with the DNS response code `code`. Resolves with its address. */
async function decliningServer(code: number): Promise<string> {
  const socket = createSocket("udp4").on("message", (query, from) => {
    query.writeUInt16BE(0x8180 | code, 2);
    socket.send(query, from.port, from.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  onTestFinished(() => void socket.close());
  return `127.0.0.1:${socket.address().port}`;
}

test.each([
  ["ESERVFAIL", 2],
  ["ENOTIMP", 4],
  ["EREFUSED", 5],
])(
  "the resolver tries the other name servers when one server answers with %s",
  async (code, number) => {
    const declining = [await decliningServer(number), await decliningServer(number)];
    const last = await startDnsServer((name, family) =>
      name === "one" && family === 4 ? ["10.0.0.1"] : [],
    );
    const resolver = resolverAt([...declining, last]);
    expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
    expect(await answerOf(resolver, "two")).toMatchObject({ error: { code: "ENOTFOUND" } });
    expect(await answerOf(resolverAt(declining), "one")).toMatchObject({ error: { code } });
  },
);

describe("resolving a host name", () => {
  test("a name that is in the hosts file is resolved without a DNS query", async () => {
    const names = new TestNames({ one: ["fd00::1", "fd00::2", "10.0.0.1"] });
    expect(await answerOf(names.resolver, "one")).toEqual({
      type: "found",
      addresses: ["10.0.0.1", "fd00::1", "fd00::2"],
    });
    expect(names.lookups).toEqual([]);
  });

  test.each(["localhost", "LOCALHOST.", "a.localhost"])(
    "the name %s resolves to the loopback addresses",
    async (name) => {
      const names = new TestNames();
      const addresses = ["127.0.0.1", "::1"];
      expect(await answerOf(names.resolver, name)).toEqual({ type: "found", addresses });
    },
  );

  test("a name resolves to its IPv4 and IPv6 addresses, interleaved", async () => {
    const addresses = { 4: ["10.0.0.1", "10.0.0.2"], 6: ["fd00::1"] };
    const server = await startDnsServer((name, family) =>
      name === "one" ? addresses[family] : [],
    );
    expect(await answerOf(resolverAt(server), "one")).toEqual({
      type: "found",
      addresses: ["10.0.0.1", "fd00::1", "10.0.0.2"],
    });
  });

  test("the resolver tries the domains of the search list in order, and stops at the first domain in which the name has an address", async () => {
    const asked = new Set<string>();
    const server = await startDnsServer((name, family) => {
      asked.add(name);
      return name === "one.b" && family === 4 ? ["10.0.0.1"] : [];
    });
    const resolver = resolverAt(server, (name) => [`${name}.a`, `${name}.b`, name]);
    expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
    expect([...asked]).toEqual(["one.a", "one.b"]);
  });

  test("a look-up of a name that does not exist fails with ENOTFOUND", async () => {
    const server = await startDnsServer(() => []);
    const answer = await answerOf(resolverAt(server), "one");
    expect(answer).toMatchObject({ type: "failed", error: { code: "ENOTFOUND" } });
  });

  test("a name resolves to its IPv4 addresses if the name server does not answer the IPv6 query", async () => {
    const server = await startDnsServer((_name, family) =>
      family === 4 ? ["10.0.0.1"] : undefined,
    );
    expect(await answerOf(resolverAt(server), "one")).toMatchObject({ addresses: ["10.0.0.1"] });
  });

  test("a name is resolved even while Node's shared thread pool is fully occupied", async () => {
    const release = takeSharedThreads();
    const server = await startDnsServer((_name, family) => (family === 4 ? ["10.0.0.1"] : []));
    const resolver = resolverAt(server);
    expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
    expect(await answerOf(new NameResolver(), "localhost")).toMatchObject({ type: "found" });
    await release();
  });
});

describe("a look-up", () => {
  test("a DNS look-up that gets no answer fails with ETIMEOUT after 10 seconds, and cancels its queries", () => {
    useFakeTimers();
    const names = new TestNames();
    const onEnd = vi.fn();
    names.resolver.lookup("one", onEnd);
    vi.advanceTimersByTime(9_999);
    expect(onEnd).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onEnd).toHaveBeenCalledWith({
      type: "failed",
      error: expect.objectContaining({ code: "ETIMEOUT" }),
    });
    expect(names.lookups[0]?.isCancelled).toBe(true);
  });

  test("a DNS look-up waits 500 ms for the second address family after the first has answered", () => {
    useFakeTimers();
    const names = new TestNames();
    const onEnd = vi.fn();
    names.resolver.lookup("one", onEnd);
    names.lookups[0]?.onEnds.get(6)?.(["fd00::1"], undefined);
    vi.advanceTimersByTime(499);
    expect(onEnd).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(onEnd).toHaveBeenCalledWith({ type: "found", addresses: ["fd00::1"] });
  });

  test("a cancelled DNS look-up does not call its callback, even if an answer arrives", async () => {
    const names = new TestNames({ two: ["10.0.0.2"] });
    const onEnd = vi.fn();
    const cancel = names.resolver.lookup("one", onEnd);
    names.resolver.lookup("two", onEnd)();
    cancel();
    expect(names.lookups[0]?.isCancelled).toBe(true);
    await names.find("10.0.0.1");
    await Promise.resolve();
    expect(onEnd).not.toHaveBeenCalled();
  });

  test("a DNS look-up is queued while 64 other look-ups are running, but a name in the hosts file is resolved without waiting", async () => {
    const names = new TestNames({ local: ["10.0.0.1"] });
    const ended: string[] = [];
    for (let count = 0; count <= MAX_LOOKUPS; count += 1) {
      names.resolver.lookup(`name${count}`, () => ended.push(`name${count}`));
    }
    names.resolver.lookup("local", () => ended.push("local"));
    await eventually(() => expect(ended).toEqual(["local"]));
    expect(names.lookups).toHaveLength(MAX_LOOKUPS);
    await names.find("10.0.0.2");
    expect(ended).toEqual(["local", "name0"]);
    expect(names.lookups.at(-1)?.name).toBe(`name${MAX_LOOKUPS}`);
  });

  test("closing a resolver cancels its running and queued look-ups without calling their callbacks", async () => {
    const names = new TestNames();
    const onEnd = vi.fn();
    for (let count = 0; count <= MAX_LOOKUPS; count += 1) names.resolver.lookup("one", onEnd);
    names.resolver.close();
    expect(names.lookups.every(({ isCancelled }) => isCancelled)).toBe(true);
    expect(names.lookups).toHaveLength(MAX_LOOKUPS);
    await names.find("10.0.0.1");
    expect(onEnd).not.toHaveBeenCalled();
  });
});
