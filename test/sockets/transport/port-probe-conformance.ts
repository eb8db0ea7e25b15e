// The port probe tests of the transport conformance suite.

import { expect, test } from "vitest";
import type { PortProbeOutcome, Transport } from "../../../src/transport/transport.js";
import { hasIpv6Loopback, startFullHost, unusedAddress } from "../../support/hosts.js";
import { callBy, echo, listenWith, message, textsOf } from "./calling.js";

/**
 * Probes a port, and resolves with the outcome. The default timeout is long enough that a healthy probe never reaches
 * it.
 */
export function portProbeBy(
  transport: Transport,
  address: string,
  timeoutMs = 600_000,
): Promise<PortProbeOutcome> {
  return new Promise((resolve, reject) => {
    let hasReturned = false;
    transport.probePort(address, timeoutMs, (outcome) => {
      if (hasReturned) resolve(outcome);
      else reject(new Error("told before probePort() returned"));
    });
    hasReturned = true;
  });
}

const HOSTS = ["127.0.0.1", "localhost", ...(hasIpv6Loopback() ? ["[::1]"] : [])];

export function describePortProbes(newTransport: () => Transport): void {
  test.each(HOSTS)(
    'a port probe reports "accepted" for a listener on %s, and leaves no connection open',
    async (host) => {
      const listener = newTransport();
      const address = await listenWith(listener, echo, { address: `${host}:0` });
      const caller = newTransport();
      expect(await portProbeBy(caller, address)).toBe("accepted");
      expect(caller.connectionCount).toBe(0);
      const outcome = await callBy(caller, { address, messages: [message("hello")] });
      expect(textsOf(outcome)).toEqual(["hello"]);
    },
  );

  test('a port probe reports "refused" for an unused port, and for a port whose listener has closed', async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const caller = newTransport();
    expect(await portProbeBy(caller, await unusedAddress())).toBe("refused");
    expect(await portProbeBy(caller, address)).toBe("accepted");
    await listener.close();
    expect(await portProbeBy(caller, address)).toBe("refused");
  });

  test('a port probe that holds its connection open is exempt from the dial rate limit, and reports "dropped" when the listener closes', async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const caller = newTransport();
    while ((await portProbeBy(caller, address)) === "accepted");
    const hold = (holdMs: number) =>
      new Promise((resolve) => caller.probePort(address, 600_000, resolve, holdMs));
    const long = hold(600_000);
    expect(await hold(1)).toBe("accepted");
    await listener.close();
    expect(await long).toBe("dropped");
  });

  test.each(["", "nonsense", "127.0.0.1:0", "host:1\n"])(
    'a port probe reports "silent" for the invalid address %j',
    async (address) => {
      const caller = newTransport();
      expect(await portProbeBy(caller, address)).toBe("silent");
    },
  );

  test('a port probe reports "silent" if the connection attempt gets no response', async () => {
    const caller = newTransport();
    expect(await portProbeBy(caller, await startFullHost(), 300)).toBe("silent");
  });

  test("a port probe reports no outcome after its transport has closed", async () => {
    const address = await listenWith(newTransport(), echo);
    const vanished = await startFullHost();
    const outcomes: PortProbeOutcome[] = [];
    const caller = newTransport();
    const probePort = (to: string): void =>
      caller.probePort(to, 100, (outcome) => outcomes.push(outcome));
    for (const to of [address, vanished, "nonsense"]) probePort(to);
    await caller.close();
    probePort(address);
    const other = newTransport();
    expect(await portProbeBy(other, vanished, 300)).toBe("silent");
    expect(outcomes).toEqual([]);
  });
}
