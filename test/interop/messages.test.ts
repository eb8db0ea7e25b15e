// Tests topics and `ask()` in a cluster with legacy peers, which support neither.

import { expect, test } from "vitest";
import { MixedCluster } from "./mixed-cluster.js";

test("topics and ask() work between non-legacy peers in a cluster with a legacy peer, and ask() reports the legacy peer as unsupported", async () => {
  const cluster = await MixedCluster.start({ originals: 1, ours: 2 });
  const [asker, other, legacy] = [cluster.our(0), cluster.our(1), cluster.original(0).addr];
  await asker.waitFor(() => asker.members({ where: "dialect=native" }).size === 2);
  for (const peer of cluster.ours) peer.handle("hello", {}, () => "hi");
  const outcomes = async (where?: string) => {
    const found: Record<string, unknown> = {};
    for await (const reply of asker.ask("hello", undefined, { where }))
      found[reply.from] = reply.type === "answered" ? reply.value : reply.reason;
    return found;
  };
  const ours = { [asker.address]: "hi", [other.address]: "hi" };

  expect([...asker.members({ where: "dialect=seed" }).keys()]).toEqual([legacy]);
  expect(await outcomes()).toEqual({ ...ours, [legacy]: "unsupported" });
  expect(await outcomes("dialect=native")).toEqual(ours);

  const messages = other.topic("t").subscribe();
  asker.topic("t").publish(Uint8Array.of(7));
  expect((await messages.next()).value).toMatchObject({ value: Uint8Array.of(7) });
  cluster.expectNoHarm();
});
