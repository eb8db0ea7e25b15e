import { createServer, type Socket } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { eventually } from "../../../test/support/eventually.js";
import {
  ANOTHER_LOOPBACK,
  portOf,
  startFullHost,
  startSilentHost,
  startSlowHost,
  unusedAddress,
} from "../../../test/support/hosts.js";
import { TestNames } from "../../../test/support/test-names.js";
import { parseAddress } from "../../base/core/members/address.js";
import { AddressFilter, NOT_ALLOWED } from "./address-filter.js";
import { connectSocket, Dial, type DialEnd, type DialSetup } from "./dial.js";

const MAX_ATTEMPTS = 16;

/** A test helper that starts a `Dial` to an address and records how it ends. */
class TestDial {
  readonly ends: DialEnd<Socket>[] = [];
  readonly #dial: Dial<Socket>;

  constructor(address: string, setup: DialSetup, connect = connectSocket) {
    const parts = parseAddress(address) ?? expect.fail(address);
    this.#dial = new Dial(parts, setup, connect, (end) => this.ends.push(end));
    expect(this.ends).toEqual([]);
    onTestFinished(() => {
      this.cancel();
      for (const end of this.ends) if (end.type === "connected") end.connection.destroy();
    });
  }

  cancel(): void {
    this.#dial.cancel();
  }

  async end(): Promise<DialEnd<Socket>> {
    await eventually(() => expect(this.ends).toHaveLength(1));
    return this.ends[0] ?? expect.fail();
  }

  async connectedTo(): Promise<string | undefined> {
    const end = await this.end();
    return end.type === "connected"
      ? end.connection.remoteAddress
      : expect.fail(String(end.errors));
  }

  async messages(): Promise<string[]> {
    const end = await this.end();
    return end.type === "failed" ? end.errors.map(({ message }) => message) : expect.fail();
  }
}

/** Listens on the given port of a second loopback address, and returns the set of open sockets. */
async function listenAtPort(port: number): Promise<Set<Socket>> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.resume());
    socket.on("close", () => sockets.delete(socket)).on("error", () => {});
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(port, ANOTHER_LOOPBACK, resolve));
  return sockets;
}

describe("a dial", () => {
  test("a dial to an IP address connects without a DNS lookup", async () => {
    const names = new TestNames();
    const { address } = await startSilentHost();
    expect(await new TestDial(address, { names: names.resolver }).connectedTo()).toBe("127.0.0.1");
    expect(names.lookups).toEqual([]);
  });

  test("a dial to a host name falls back to the name's second IP address when the first refuses the connection", async () => {
    const port = portOf(await unusedAddress());
    await listenAtPort(port);
    const names = new TestNames({ peer: ["127.0.0.1", ANOTHER_LOOPBACK] });
    const dial = new TestDial(`peer:${port}`, { names: names.resolver });
    expect(await dial.connectedTo()).toBe(ANOTHER_LOOPBACK);
  });

  test("a dial to a host name connects to the name's second IP address while the attempt at the first is still hanging", async () => {
    const port = portOf(await startFullHost());
    const sockets = await listenAtPort(port);
    const names = new TestNames({ peer: ["127.0.0.1", ANOTHER_LOOPBACK] });
    const dial = new TestDial(`peer:${port}`, { names: names.resolver });
    expect(await dial.connectedTo()).toBe(ANOTHER_LOOPBACK);
    expect(sockets.size).toBe(1);
  });

  test("a dial to a host name connects to the name's slow IP address even after its other address has refused the connection", async () => {
    const slow = await startSlowHost();
    const names = new TestNames({ peer: ["127.0.0.1", ANOTHER_LOOPBACK] });
    const dial = new TestDial(`peer:${portOf(slow.address)}`, { names: names.resolver });
    // The kernel retransmits the SYN to the slow address a second after the first attempt. By then the other address
    // has refused the connection.
    slow.open();
    expect(await dial.connectedTo()).toBe("127.0.0.1");
  });

  test("a dial to a host name fails when all its IP addresses refuse, and reports the error of each address", async () => {
    const port = portOf(await unusedAddress());
    const names = new TestNames({ peer: ["127.0.0.1", ANOTHER_LOOPBACK] });
    const dial = new TestDial(`peer:${port}`, { names: names.resolver });
    expect(await dial.messages()).toEqual([
      `connect ECONNREFUSED 127.0.0.1:${port}`,
      `connect ECONNREFUSED ${ANOTHER_LOOPBACK}:${port}`,
    ]);
  });

  test("a dial fails with ENOTFOUND when the host name does not resolve", async () => {
    const names = new TestNames();
    const dial = new TestDial("peer:1", { names: names.resolver });
    await names.find();
    expect(await dial.messages()).toEqual([expect.stringContaining("ENOTFOUND")]);
  });

  test("a dial to an IP address outside the allowlist is refused, whether the address is given directly or through a host name", async () => {
    const filter = new AddressFilter(["10.0.0.0/8"], () => {});
    const names = new TestNames({ peer: ["127.0.0.1"] });
    const { address } = await startSilentHost();
    for (const target of [address, `peer:${portOf(address)}`]) {
      const dial = new TestDial(target, { names: names.resolver, filter });
      expect(await dial.messages()).toEqual([NOT_ALLOWED]);
    }
  });

  test("a dial tries at most 16 of a host name's IP addresses", async () => {
    const addresses = Array.from(
      { length: MAX_ATTEMPTS + 1 },
      (_, index) => `127.0.1.${index + 1}`,
    );
    const names = new TestNames({ peer: addresses });
    // Connect to 127.0.0.1 instead, because not every system has the 127.0.1.x addresses.
    const connect = (to, connecting) => connectSocket({ ...to, host: "127.0.0.1" }, connecting);
    const dial = new TestDial(
      `peer:${portOf(await unusedAddress())}`,
      { names: names.resolver },
      connect,
    );
    expect(await dial.messages()).toHaveLength(MAX_ATTEMPTS);
  });

  test("a cancelled dial cancels its DNS lookup and reports no result", async () => {
    const names = new TestNames();
    const lookedUp = new TestDial("peer:1", { names: names.resolver });
    lookedUp.cancel();
    expect(names.lookups[0]?.isCancelled).toBe(true);
    const { address } = await startSilentHost();
    const dialled = new TestDial(address, { names: names.resolver });
    dialled.cancel();
    await new TestDial(address, { names: names.resolver }).connectedTo();
    expect([...lookedUp.ends, ...dialled.ends]).toEqual([]);
  });
});
