// Runs `gossip doctor` and `gossip events` on clusters with injected problems. The firewall cases are in test/faults.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { optionsFromEnv, type Peer } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { serve } from "../../sockets/admin/clients.js";
import { TestAuthority } from "../../support/certificates.js";
import { startNode } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { expectAllSeeAll, startCluster, startPeer } from "../../support/peers.js";
import { SMALL_MAPS, sicken } from "../../support/sick-application.js";

const LIBRARY = new URL("../../../dist/index.js", import.meta.url).href;

async function doctor(peer: Peer, ...flags: string[]) {
  const admin = await serve(peer, { isReadOnly: true });
  const { code, stdout } = await gossip([
    "doctor",
    "--json",
    ...flags,
    "--admin",
    new URL(admin.url).host,
  ]);
  const { findings, examined, setup } = JSON.parse(stdout);
  const found = findings.map(({ severity, check, name }) => `${severity} ${check} ${name}`);
  return { code, examined, found, findings, setup };
}

function startProcess(name: string, seed: Peer, prelude: string): void {
  const options = JSON.stringify({ address: "127.0.0.1:0", seeds: [seed.address], info: { name } });
  const program = `${prelude}; await (await import("${LIBRARY}")).Peer.start(${options})`;
  const child = startNode(["--input-type=module", "--eval", program]);
  onTestFinished(() => child.stop());
}

test("`gossip doctor` reports no problems for a healthy cluster of 30 members, apart from event-loop delays", async () => {
  const peers = await startCluster(30, { pingPeriodMs: 1_000 });
  await eventually(() => expectAllSeeAll(peers));
  const { examined, found } = await doctor(peers[0]);
  expect(examined).toBe(30);
  // Ignore event-loop findings, because a busy test machine really does block event loops.
  expect(found.filter((finding: string) => !finding.includes("event-loop"))).toEqual([]);
});

test("`gossip doctor` prints the memory limit that bounds a store, and the option that set the limit", async () => {
  const peer = await startPeer({ memoryLimitBytes: 2 ** 33 });
  await peer.store("s").ready();
  const admin = await serve(peer, { isReadOnly: true });
  const { stdout } = await gossip(["doctor", "--admin", new URL(admin.url).host]);
  expect(stdout).toContain(`memory limit: 8192 MiB (memoryLimitBytes) at ${peer.address}`);
});

test("`gossip doctor` reports a skewed clock, a blocked event loop, a nearly exhausted limit, a legacy peer and an unhealthy member", async () => {
  const peer = await startPeer({ probeTimeoutMs: 5_000, pingPeriodMs: 1_000 });
  const seeds = [peer.address];
  startProcess("late", peer, "const { now } = Date; Date.now = () => now() - 30_000");
  const block = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 700)";
  startProcess("blocked", peer, `setInterval(() => ${block}, 1_500)`);
  await startPeer({ name: "full", seeds, limits: { maxMembers: 7 } });
  await startPeer({ name: "legacy", seeds, failureDetection: "immediate" });
  (await startPeer({ name: "sick", seeds })).setHealth("db is down");
  await peer.waitFor(
    (members) => members.size === 6 && peer.members({ where: "not-serving" }).size === 1,
  );
  const { found, findings, code } = await doctor(peer);
  const checks = [
    "clock late",
    "event-loop blocked",
    "limit full",
    "version legacy",
    "health sick",
  ];
  expect(found).toEqual(expect.arrayContaining(checks.map((check) => `warning ${check}`)));
  expect(findings.filter(({ check }) => check === "clock")).toMatchObject([
    { problem: expect.stringContaining("s behind the others"), remedy: "run NTP on its machine" },
  ]);
  expect(code).toBe(1);
});

test("`gossip doctor` reports a certificate that is about to expire, and unencrypted traffic on a public address", async () => {
  const tls = await (await TestAuthority.make()).issue({ to: 3_600_000 });
  // This peer advertises a public address, but it has no seeds and no other members, so nothing connects to that
  // address.
  const exposed = startPeer({ name: "open", advertiseAddress: "203.0.113.5:0" });
  const results = [doctor(await startPeer({ name: "old", tls })), doctor(await exposed)];
  expect(await Promise.all(results)).toMatchObject([
    { code: 5, found: expect.arrayContaining(["critical certificate old"]) },
    { code: 5, found: expect.arrayContaining(["critical encryption open"]) },
  ]);
});

test("`gossip doctor` reports another member's failing shards, singletons, maps and stores, and shardStats() drops a singleton's error after it recovers", async () => {
  const [agent, dataDir] = [await startPeer(), testFolder()];
  const app = await startPeer({ seeds: [agent.address], limits: SMALL_MAPS, dataDir });
  mkdirSync(join(dataDir, "maps.bin"));
  await sicken(app);
  await eventually(() => expect(app.stats().mapFileFaults).toBeGreaterThan(0));
  let work = () => Promise.reject(new Error("not yet"));
  app.singleton("mail", () => work(), { onError: () => {} });
  const faults = () => agent.shardStats().filter(({ holders }) => holders[0]?.fault);
  await eventually(() => expect(faults()).toHaveLength(4));
  expect((await doctor(agent)).findings.map(({ problem }) => problem)).toEqual(
    expect.arrayContaining([
      'shards "carts": 8 of 8 are not open: the database refuses the password',
      'singleton "billing": it does not run: the function failed: no such column',
      'singleton "invoices": it does not run: the lease cannot be acquired: permission denied',
      'the map "prices" is 90% full',
      'the store "cache" has refused writes for lack of room',
      'store "cache": 64 of 64 shards have no backup',
      expect.stringContaining('shards "rooms", shard 0: the state is lost'),
      expect.stringContaining("maps.bin cannot be written"),
    ]),
  );
  work = async () => {};
  await eventually(() => expect(faults()).toHaveLength(3), 60_000);
});

test("`gossip doctor` reports a critical problem for a store whose only holder is not ready", async () => {
  const peer = await startPeer({ name: "early", ready: "manual" });
  peer.store("sessions");
  expect((await doctor(peer)).found).toContain("critical store early");
});

test("the metrics count an unhealthy or cordoned member as unavailable, and `gossip events` shows each such change with its reason", async () => {
  const [peer, other] = await startCluster(2);
  await eventually(() => expectAllSeeAll([peer, other]));
  const admin = await serve(peer);
  const steps = {
    "not-serving": () => other.setHealth("db is down"),
    serving: () => other.setHealth(),
    cordoned: () => void other.cordon("new disks"),
  };
  for (const [where, step] of Object.entries(steps)) {
    step();
    await eventually(async () => {
      const metrics = await (await fetch(new URL("/metrics", admin.url))).text();
      const counted = metrics.match(/(?<=^gossip_members_unavailable\{state=")[\w-]+(?="\} 1$)/gm);
      expect(counted ?? ["serving"]).toEqual([where]);
    });
  }
  const { stdout } = await gossip(["events", "--no-follow", "--admin", new URL(admin.url).host]);
  expect(stdout).toMatch(
    / not-serving .*\) db is down\n.* serving .*\)\n.* cordoned .*\) new disks\n/,
  );
});

test("`gossip doctor` warns about a member that lacks the new shared key during a key rotation, and about a member whose seed source fails", async () => {
  const [old, next] = [1, 2].map((byte) => new Uint8Array(32).fill(byte));
  const [peer] = await startCluster(2, { keys: [next, old] });
  const broken = () => Promise.reject(new Error("no such file"));
  const late = await startPeer({ name: "late", keys: [old], seeds: [peer.address, broken] });
  await eventually(() => expect([peer.members().size, late.members().size]).toEqual([3, 3]));
  const { found } = await doctor(peer);
  expect(found.filter((finding: string) => !finding.includes("event-loop"))).toEqual([
    "warning keys late",
    "warning seeds late",
  ]);
});

test("`gossip doctor` counts a failed check only with --strict, and only a one-off peer expects no backup of a single process with a disk", async () => {
  const [port] = await freePorts(1);
  const variables = {
    NODE_ENV: "production",
    GOSSIP_LISTEN: `127.0.0.1:${port}`,
    GOSSIP_DATA_DIR: testFolder(),
    GOSSIP_NAME: "single",
  };
  const peer = await startPeer(optionsFromEnv(variables));
  await peer.store("sessions").set("ada", 1);
  const { checks } = peer.runtime;
  const failedChecks = [
    { check: "lost-signal", problem: "process 1 is npm", remedy: "start node" },
  ];
  const report = { ...checks.report(), failedChecks };
  checks.report = () => report;
  const oneOff = await startPeer({ ...optionsFromEnv(variables), oneOff: true });
  await oneOff.store("sessions").get("ada");
  const [ordinary, plain, strict] = await Promise.all([
    doctor(peer),
    doctor(oneOff),
    doctor(oneOff, "--strict"),
  ]);
  expect(ordinary.found).toContain("warning store single");
  expect(plain.found.join()).not.toMatch(/lost-signal|store/);
  expect(plain.setup.notes[0]).toMatchObject({ severity: "note", check: "lost-signal" });
  expect(plain.setup.survivals).toEqual([
    { store: "sessions", oneCrash: true, stopOfAll: true, text: expect.stringContaining("one") },
  ]);
  expect(strict.found).toContain("warning lost-signal single");
  expect(strict.code).not.toBe(0);
});
