// Tests `gossip stores`, the ListStores call and the store metrics, against an agent that has opened no store.

import { peerMetrics } from "gossip/metrics";
import { expect, test } from "vitest";
import { clientOf, serve } from "../../sockets/admin/clients.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";

test("`gossip stores` sums a store's statistics over the members that hold or call the store, and the statistics reveal no keys or values", async () => {
  const [agent, holder, caller, other] = await startCluster(4);
  const admin = await serve(agent);
  const run = (...argv: string[]) => gossip(["stores", ...argv, "--admin", admin.url]);
  expect((await run()).stdout).toBe("no member holds a store\n");

  await holder.store("s\u001b").ready();
  const store = caller.store("s\u001b", { hold: false });
  await store.set("secret-key", "secret-value");
  await Promise.all(["secret-key", "secret-key", "absent"].map((key) => store.get(key)));
  await eventually(async () => {
    const { stdout, stderr } = await run("--no-header");
    expect(stdout + stderr).toMatch(/^s\\\S+ +1 +1 +\d{3} +2 +1 +0 +64\/64 +64 +0 +0% +refuse\n$/);
  });
  const text = await (await fetch(new URL("/v1/stores", admin.url))).text();
  expect(text).toContain(holder.address);
  const metrics = await Promise.all([agent, holder, caller].map((p) => peerMetrics(p).metrics()));
  expect(metrics[0]).toMatch(/^gossip_store_shards_without_backup\{store="s.*"\} 64$/m);
  expect(metrics[1]).toMatch(/^gossip_store_keys\{store="s.*"\} 1$/m);
  expect(metrics[2]).toMatch(/^gossip_store_hits_total\{store="s.*"\} 2$/m);
  expect(text + metrics).not.toContain("secret");

  other.handle("gossip/stores", {}, () => [{ name: "s\u001b", keys: -1 }]);
  await eventually(async () => {
    const answer = JSON.parse((await run("--json")).stdout);
    expect(answer).toMatchObject({ stores: [{ keys: 1 }], unanswered: 1 });
  });
});

test("`gossip stores` and the metrics show how full each store is, and the diagnosis flags a nearly full store but not a full evicting cache", async () => {
  const [agent, holder] = await startCluster(2);
  const sessions = holder.store("sessions", { maxBytes: 1_000_000 });
  const cache = holder.store("cache", { maxBytes: 500_000, whenFull: "evict" });
  for (let key = 0; key < 84; key += 1)
    for (const store of [sessions, cache]) await store.set(`${key}`, new Uint8Array(10_000));
  await eventually(() => expect(agent.storeStats()).toHaveLength(2));
  const admin = await serve(agent);
  const { findings } = await clientOf(admin).diagnose({});
  expect(findings.filter(({ problem }) => problem.includes("full"))).toMatchObject([
    {
      address: holder.address,
      problem: expect.stringMatching(/^store "sessions": it is 8\d% full/),
    },
  ]);
  const { stdout } = await gossip(["stores", "--admin", admin.url]);
  expect(stdout).toMatch(/^cache .* (9\d|100)% +evict\nsessions .* 8\d% +refuse$/m);
  const metrics = await peerMetrics(holder).metrics();
  expect(metrics).toContain('gossip_store_fill_ratio{store="sessions"} 0.8');
  expect(metrics).toContain('gossip_store_evicting{store="cache"} 1');
  expect(metrics).toContain('gossip_store_writes_total{store="cache"} 84');
  const ofAgent = peerMetrics(agent);
  await eventually(async () => {
    const text = await ofAgent.metrics();
    expect(text).toContain('gossip_store_fill_ratio{store="sessions"} 0.8');
    expect(text).toContain('gossip_store_evicting{store="sessions"} 0');
    expect(text).toContain('gossip_store_evicting{store="cache"} 1');
  });
});
