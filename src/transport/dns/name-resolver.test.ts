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

/** A resolver that sends real DNS queries to `server`, for the given candidate names. */
function resolverAt(
  server: string | string[],
  candidates = (name: string) => [name],
): NameResolver {
  return new NameResolver({
    files: { addressesOf: () => [], candidatesOf: candidates },
    newQueries: () => new DnsQueries([server].flat()),
  });
}

/** A name server that answers every query with that response code. */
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
])("tries the other name servers when one answers with %s", async (code, number) => {
  const declining = [await decliningServer(number), await decliningServer(number)];
  const last = await startDnsServer((name, family) =>
    name === "one" && family === 4 ? ["10.0.0.1"] : [],
  );
  const resolver = resolverAt([...declining, last]);
  expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
  expect(await answerOf(resolver, "two")).toMatchObject({ error: { code: "ENOTFOUND" } });
  expect(await answerOf(resolverAt(declining), "one")).toMatchObject({ error: { code } });
});

describe("a name", () => {
  test("in the hosts file is not queried in DNS", async () => {
    const names = new TestNames({ one: ["fd00::1", "fd00::2", "10.0.0.1"] });
    expect(await answerOf(names.resolver, "one")).toEqual({
      type: "found",
      addresses: ["10.0.0.1", "fd00::1", "fd00::2"],
    });
    expect(names.lookups).toEqual([]);
  });

  test.each(["localhost", "LOCALHOST.", "a.localhost"])(
    "%s resolves to the loopback addresses",
    async (name) => {
      const names = new TestNames();
      const addresses = ["127.0.0.1", "::1"];
      expect(await answerOf(names.resolver, name)).toEqual({ type: "found", addresses });
    },
  );

  test("resolves to the addresses of both families, interleaved", async () => {
    const addresses = { 4: ["10.0.0.1", "10.0.0.2"], 6: ["fd00::1"] };
    const server = await startDnsServer((name, family) =>
      name === "one" ? addresses[family] : [],
    );
    expect(await answerOf(resolverAt(server), "one")).toEqual({
      type: "found",
      addresses: ["10.0.0.1", "fd00::1", "10.0.0.2"],
    });
  });

  test("is queried with each domain of the search list until one has an address", async () => {
    const asked = new Set<string>();
    const server = await startDnsServer((name, family) => {
      asked.add(name);
      return name === "one.b" && family === 4 ? ["10.0.0.1"] : [];
    });
    const resolver = resolverAt(server, (name) => [`${name}.a`, `${name}.b`, name]);
    expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
    expect([...asked]).toEqual(["one.a", "one.b"]);
  });

  test("that does not exist fails with ENOTFOUND", async () => {
    const server = await startDnsServer(() => []);
    const answer = await answerOf(resolverAt(server), "one");
    expect(answer).toMatchObject({ type: "failed", error: { code: "ENOTFOUND" } });
  });

  test("resolves to one family if the server does not answer for the other", async () => {
    const server = await startDnsServer((_name, family) =>
      family === 4 ? ["10.0.0.1"] : undefined,
    );
    expect(await answerOf(resolverAt(server), "one")).toMatchObject({ addresses: ["10.0.0.1"] });
  });

  test("is resolved even if the shared thread pool is fully occupied", async () => {
    const release = takeSharedThreads();
    const server = await startDnsServer((_name, family) => (family === 4 ? ["10.0.0.1"] : []));
    const resolver = resolverAt(server);
    expect(await answerOf(resolver, "one")).toMatchObject({ addresses: ["10.0.0.1"] });
    expect(await answerOf(new NameResolver(), "localhost")).toMatchObject({ type: "found" });
    await release();
  });
});

describe("a look-up", () => {
  test("fails with ETIMEOUT after 10 seconds, and cancels its queries", () => {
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

  test("waits 500 ms for the second address family after the first has answered", () => {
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

  test("never calls back after it is cancelled, even if an answer arrives", async () => {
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

  test("is queued when the concurrency limit is reached, unless the name is in the hosts file", async () => {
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

  test("ends without a callback when its resolver closes, even if it is still queued", async () => {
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
