// Shared checks for how the gRPC and HTTP load-balancing adapters handle a member that answers with errors.

import type { Peer } from "gossip";
import { expect } from "vitest";
import { eventually } from "../../support/eventually.js";

/** Returns whether the peer's test server should answer with errors. */
export function isSick(peer: Peer): boolean {
  return peer.info.metadata?.["sick"] !== undefined;
}

/**
 * Makes the last of three peers answer with errors and then recover. Asserts that calls avoid it while it is degraded,
 * and reach it again afterwards. Each function in `calls` makes a call from one of the other peers, and returns the
 * name of the member that answered.
 */
export async function expectAvoidedThenRestored(
  [first, , sick]: readonly [Peer, Peer, Peer],
  calls: readonly (() => Promise<string>)[],
): Promise<void> {
  // All calls of one batch start at the same time. Each caller therefore sends at most one call per batch to the
  // degraded member, as a trial to see whether that member has recovered.
  const round = () =>
    Promise.all(calls.flatMap((call) => Array.from({ length: 9 }, () => call().catch(() => ""))));
  const health = () => first.members().get(sick.address)?.health;
  sick.update({ metadata: { sick: "yes" } });
  await eventually(async () => {
    const failed = (await round()).filter((name) => name === "");
    expect(health()).toBe("degraded");
    expect(failed.length).toBeLessThanOrEqual(calls.length);
  });
  // The degraded member still receives occasional trial calls, which test whether it has recovered.
  await eventually(async () =>
    expect([health(), (await round()).includes("")]).toEqual(["degraded", true]),
  );
  sick.update({ metadata: { sick: undefined } });
  await eventually(async () => {
    expect(await round()).toContain(sick.info.name);
    expect(health()).toBe("serving");
  });
}
