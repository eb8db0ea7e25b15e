// What port probes have to do on every transport: the part of the conformance suite that is about them.

import { expect, test } from "vitest";
import type { PortProbeOutcome, Transport } from "../../../src/transport/transport.js";
import { hasIpv6Loopback, startFullHost, unusedAddress } from "../../support/hosts.js";
import { callBy, echo, listenWith, message, textsOf } from "./calling.js";

/** A port probe with its outcome as a promise. The time it may take is not what ends a sound one. */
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
  test.each(HOSTS)("is accepted where %s is listened on, and leaves no trace", async (host) => {
    const listener = newTransport();
    const address = await listenWith(listener, echo, { address: `${host}:0` });
    const caller = newTransport();
    expect(await portProbeBy(caller, address)).toBe("accepted");
    expect(caller.connectionCount).toBe(0);
    const outcome = await callBy(caller, { address, messages: [message("hello")] });
    expect(textsOf(outcome)).toEqual(["hello"]);
  });

  test("is refused where nobody listens, and where nobody does any more", async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const caller = newTransport();
    expect(await portProbeBy(caller, await unusedAddress())).toBe("refused");
    expect(await portProbeBy(caller, address)).toBe("accepted");
    await listener.close();
    expect(await portProbeBy(caller, address)).toBe("refused");
  });

  test("that is held needs no dial budget, and is refused when the other end closes", async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const caller = newTransport();
    while ((await portProbeBy(caller, address)) === "accepted");
    const hold = (holdMs: number) =>
      new Promise((resolve) => caller.probePort(address, 600_000, resolve, holdMs));
    const long = hold(600_000);
    expect(await hold(1)).toBe("accepted");
    await listener.close();
    expect(await long).toBe("refused");
  });

  test.each(["", "nonsense", "127.0.0.1:0", "host:1\n"])("at %j is silent", async (address) => {
    const caller = newTransport();
    expect(await portProbeBy(caller, address)).toBe("silent");
  });

  test("is silent where nothing comes back", async () => {
    const caller = newTransport();
    expect(await portProbeBy(caller, await startFullHost(), 300)).toBe("silent");
  });

  test("reports nothing after the transport closes", async () => {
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
