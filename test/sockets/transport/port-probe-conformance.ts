// What port probes have to do on every transport: the part of the conformance suite that is about them.

import { expect, test } from "vitest";
import type { PortProbeOutcome, Transport } from "../../../src/transport/transport.js";
import { callBy, closedAtEnd, echo, listenWith, message, textsOf } from "./calling.js";
import type { TransportKind } from "./transport-kind.js";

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

export function describePortProbes({ hosts, createNetwork }: TransportKind): void {
  test.each(hosts)("is accepted where %s is listened on, and leaves no trace", async (host) => {
    const network = createNetwork();
    const listener = closedAtEnd(network.createTransport());
    const address = await listenWith(listener, echo, { address: `${host}:0` });
    const caller = closedAtEnd(network.createTransport());
    expect(await portProbeBy(caller, address)).toBe("accepted");
    expect(caller.connectionCount).toBe(0);
    const outcome = await callBy(caller, { address, messages: [message("hello")] });
    expect(textsOf(outcome)).toEqual(["hello"]);
  });

  test("is refused where nobody listens, and where nobody does any more", async () => {
    const network = createNetwork();
    const listener = closedAtEnd(network.createTransport());
    const address = await listenWith(listener, echo);
    const caller = closedAtEnd(network.createTransport());
    expect(await portProbeBy(caller, await network.unusedAddress())).toBe("refused");
    expect(await portProbeBy(caller, address)).toBe("accepted");
    await listener.close();
    expect(await portProbeBy(caller, address)).toBe("refused");
  });

  test("that is held needs no dial budget, and is refused when the other end closes", async () => {
    const network = createNetwork();
    const listener = closedAtEnd(network.createTransport());
    const address = await listenWith(listener, echo);
    const caller = closedAtEnd(network.createTransport());
    while ((await portProbeBy(caller, address)) === "accepted");
    const hold = (holdMs: number) =>
      new Promise((resolve) => caller.probePort(address, 600_000, resolve, holdMs));
    const long = hold(600_000);
    expect(await hold(1)).toBe("accepted");
    await listener.close();
    expect(await long).toBe("refused");
  });

  test.each(["", "nonsense", "127.0.0.1:0", "host:1\n"])("at %j is silent", async (address) => {
    const caller = closedAtEnd(createNetwork().createTransport());
    expect(await portProbeBy(caller, address)).toBe("silent");
  });

  test("is silent where nothing comes back", async () => {
    const network = createNetwork();
    const caller = closedAtEnd(network.createTransport());
    expect(await portProbeBy(caller, await network.vanishedAddress(), 300)).toBe("silent");
  });

  test("is told nothing after the close", async () => {
    const network = createNetwork();
    const address = await listenWith(closedAtEnd(network.createTransport()), echo);
    const vanished = await network.vanishedAddress();
    const outcomes: PortProbeOutcome[] = [];
    const caller = closedAtEnd(network.createTransport());
    const probePort = (to: string): void =>
      caller.probePort(to, 100, (outcome) => outcomes.push(outcome));
    for (const to of [address, vanished, "nonsense"]) probePort(to);
    await caller.close();
    probePort(address);
    const other = closedAtEnd(network.createTransport());
    expect(await portProbeBy(other, vanished, 300)).toBe("silent");
    expect(outcomes).toEqual([]);
  });
}
