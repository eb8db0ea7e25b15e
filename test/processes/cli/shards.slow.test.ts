// Tests `gossip shards` and the ListShards call against an agent that holds no shards itself.

import type { Peer } from "gossip";
import { expect, test } from "vitest";
import { serve } from "../../sockets/admin/clients.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";

test("`gossip shards` shows each shard's holder, a shard that failed to open, and recent moves", async () => {
  const [agent, a, b] = (await startCluster(3)) as [Peer, Peer, Peer];
  const admin = await serve(agent);
  const run = (...argv: string[]) => gossip(["shards", ...argv, "--admin", admin.url]);
  expect((await run()).stdout).toBe("no member has shards or singletons\n");

  a.shards("carts", { count: 2, open: () => 0 });
  await eventually(() => expect(agent.shardStats()[0]?.holders[1]?.state).toBe("open"));
  b.shards("carts", { count: 2, open: () => 0 });
  b.singleton("job\u001b[2J", () => {});
  const open = () => Promise.reject(new Error("no database"));
  b.shards("orders", { count: 1, open, onError: () => {} });
  await a.cordon();
  await eventually(() =>
    expect(agent.shardStats().map(({ holders }) => holders)).toMatchObject(
      [["open", "open"], ["failed"], ["open"]].map((states) =>
        states.map((state) => ({ state, address: b.address })),
      ),
    ),
  );

  const { stdout } = await run();
  expect(stdout).toMatch(new RegExp(`carts +shards +2/2 +2 +2 +${b.address} \\(2\\)`));
  expect(stdout).toMatch(/orders +shards +0\/1 +1 +0 +open failed: no database/);
  expect(stdout).toMatch(new RegExp(`singleton +1/1 +1 +0 +${b.address}`));
  expect(stdout).not.toContain("\u001b");
  expect((await run("carts", "--no-header")).stdout).toBe(
    `0  ${b.address}  open\n1  ${b.address}  open\n`,
  );
  const moves = (await run("--moves", "--format", "jsonl")).stdout.trim().split("\n");
  expect(moves.map((line) => JSON.parse(line))).toMatchObject(
    Array(2).fill({ name: "carts", from: a.address, to: b.address }),
  );
  expect(await run("cart")).toMatchObject({
    code: 4,
    stderr: expect.stringContaining("named cart"),
  });
  const response = await fetch(new URL("/v1/shards?name=orders", admin.url));
  expect(await response.json()).toMatchObject({ holders: [{ shard: 0, fault: "no database" }] });
});
