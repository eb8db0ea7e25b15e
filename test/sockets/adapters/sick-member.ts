// What each adapter that routes has to do about a member that answers errors.

import type { Peer } from "gossip";
import { expect } from "vitest";
import { eventually } from "../../support/eventually.js";

/** Whether that peer's server is to answer errors. */
export function isSick(peer: Peer): boolean {
  return peer.info.metadata?.["sick"] !== undefined;
}

/** The last of three falls sick, and gets well. Each of `calls` is that of another peer, and gives who answered. */
export async function expectPassedOverAndBack(
  [first, , sick]: readonly [Peer, Peer, Peer],
  calls: readonly (() => Promise<string>)[],
): Promise<void> {
  // All of them begin at one moment: of those, one at most is a trial call.
  const round = () =>
    Promise.all(calls.flatMap((call) => Array.from({ length: 9 }, () => call().catch(() => ""))));
  const health = () => first.members().get(sick.address)?.health;
  sick.update({ metadata: { sick: "yes" } });
  await eventually(async () => {
    const failed = (await round()).filter((name) => name === "");
    expect(health()).toBe("degraded");
    expect(failed.length).toBeLessThanOrEqual(calls.length);
  });
  // Trial calls go on while it is degraded.
  await eventually(async () =>
    expect([health(), (await round()).includes("")]).toEqual(["degraded", true]),
  );
  sick.update({ metadata: { sick: undefined } });
  await eventually(async () => {
    expect(await round()).toContain(sick.info.name);
    expect(health()).toBe("serving");
  });
}
