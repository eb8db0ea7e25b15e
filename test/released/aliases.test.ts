// Checks that deprecated names behave like their replacements. `npm run test:released` checks that no released name is
// missing.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DEFAULT_LIMITS } from "gossip";
import { peerMetrics } from "gossip/metrics";
import { type RecordChange, type RosterChange, Simulator } from "gossip/simulator";
import { describe, expect, test } from "vitest";
import { readConfigFile } from "../../src/agent/cli/agent/config-file.js";
import { readText } from "../../src/agent/cli/common/file-text.js";
import { resolveOptions } from "../../src/peer/options/options.js";
import { MEASURED_COSTS } from "../../src/simulator/world/costs.js";
import { clientOf, serve } from "../sockets/admin/clients.js";
import { gossip } from "../support/command.js";
import { makePipe, testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";

const address = "127.0.0.1:0";

describe("options", () => {
  test("goneRetentionMs sets deadRetentionMs, for which it is a deprecated alias", () => {
    expect(resolveOptions({ address, goneRetentionMs: 5_000 }).timing.deadRetentionMs).toBe(5_000);
  });

  test.each([
    ["maxGoneMembers", "maxDeadMembers"],
    ["maxRefutedVerdicts", "maxRefutedReports"],
    ["maxAccusations", "maxFailureReports"],
  ])(
    "%s and %s are one limit: either the deprecated or the current name sets it, and conflicting values are rejected",
    (old, current) => {
      for (const name of [old, current]) {
        for (const base of [{}, DEFAULT_LIMITS]) {
          const limits = { ...base, [name]: 7 };
          const expected = { [old]: 7, [current]: 7 };
          expect(resolveOptions({ address, limits }).limits).toHaveProperty(current, 7);
          expect(new Simulator({ seed: 1, peers: 1, options: { limits } }).limits).toMatchObject(
            expected,
          );
        }
      }
      const resolve = (limits: object) => () => resolveOptions({ address, limits });
      expect(resolve({ [old]: -1 })).toThrow(`limits.${old} must be a whole number`);
      expect(resolve({ [old]: 7, [current]: 8 })).toThrow(`give only ${current}`);
    },
  );
});

test("statistics, explain() steps, metrics and simulator hooks keep their old names as deprecated aliases", async () => {
  const { portProbeMs: knockMs, ...costs } = MEASURED_COSTS;
  const sim = new Simulator({ seed: 1, peers: 5, costs: { ...costs, knockMs } });
  sim.expectAgreement({ withinMs: 60_000 });
  const roster: RosterChange[] = [];
  const records: RecordChange[] = [];
  sim.observe({
    onRosterChange: (_, change) => roster.push(change),
    onRecordChange: (_, change) => records.push(change),
  });
  const victim = sim.peer(4);
  sim.killHost(victim);
  sim.runFor(30_000);

  const judge = sim.running.find(({ peer }) => peer.stats().failuresDeclared > 0) ?? expect.fail();
  const stats = judge.peer.stats();
  expect(stats).toMatchObject({ goneMembers: 1, convictions: 1 });
  expect(stats.framesOut.ask).toBe(stats.framesOut["indirect-probe"]);
  expect(stats.framesOut.ask).toBeGreaterThan(0);
  expect(Object.keys({ ...stats.framesOut, ...stats.rejected })).not.toContain("ask");
  expect(await peerMetrics(judge.peer).metrics()).toContain("\ngossip_convictions_total 1\n");
  const steps = sim.running.flatMap(({ peer }) => peer.explain(victim.address));
  expect(steps).toContainEqual(expect.objectContaining({ result: "silent", finding: "silent" }));
  expect(steps).toContainEqual(expect.objectContaining({ status: "failed", verdict: "failed" }));
  expect(roster.at(-1)).toMatchObject({
    before: { verdict: "live" },
    after: { verdict: "failed" },
  });

  sim.restart(victim);
  sim.expectAgreement({ withinMs: 60_000 });
  expect(records).toContainEqual(expect.objectContaining({ wasDead: true, wasGone: true }));
});

describe("the command", () => {
  test("`gossip agent` ranks the deprecated flag --gone-retention above GOSSIP_DEAD_RETENTION, and GOSSIP_DEAD_RETENTION above the deprecated GOSSIP_GONE_RETENTION", {
    tags: "slow",
  }, async () => {
    const check = async (argv: string[], env: Record<string, string>) => {
      const { stdout, stderr } = await gossip(["agent", "--check", "--json", ...argv], { env });
      expect(stderr).toBe("");
      return JSON.parse(stdout).deadRetention.value;
    };
    const env = { GOSSIP_DEAD_RETENTION: "2s", GOSSIP_GONE_RETENTION: "3s" };
    expect(await check(["--gone-retention", "1s"], env)).toBe(1_000);
    expect(await check([], env)).toBe(2_000);
  });

  test("readConfigFile reads a large config file from a named pipe, and maps the deprecated goneRetention to deadRetention", {
    tags: "slow",
  }, async () => {
    const path = join(testFolder(), "pipe");
    makePipe(path);
    const text = `goneRetention: 1s\nallowedAddresses:\n${"  - 10.0.0.1\n".repeat(20_000)}`;
    const [{ settings, lines }] = await Promise.all([readConfigFile(path), writeFile(path, text)]);
    expect([settings.deadRetention, lines.get("deadRetention")]).toEqual([1_000, 1]);
    expect(settings.allowedAddresses).toHaveLength(20_000);
  });

  test("readText rejects a named pipe that holds more than 1 MiB", async () => {
    const path = join(testFolder(), "pipe");
    makePipe(path);
    writeFile(path, "x".repeat(2_000_000)).catch(() => {});
    await expect(readText(path, "shorten it")).rejects.toThrow(/larger than 1048576 bytes/);
  });
});

describe("the admin service", () => {
  test("the admin service ignores unknown JSON fields in GetStats, a method of the first release, but rejects them in the newer ListTopics", async () => {
    const admin = await serve(await startPeer());
    const statusOf = async (method: string) => {
      const url = new URL(`gossip.admin.v1.AdminService/${method}`, admin.url);
      const headers = { "content-type": "application/json" };
      return (await fetch(url, { method: "POST", headers, body: '{"comment":1}' })).status;
    };
    expect([await statusOf("GetStats"), await statusOf("ListTopics")]).toEqual([200, 400]);
  });

  test("the admin service sends a long member list to a gRPC client in pages, and to a Connect client in one response", {
    tags: "slow",
  }, async () => {
    const limits = { maxMetadataBytes: 1_048_576, maxMessageBytes: 8 * 1_048_576 };
    const sim = new Simulator({ seed: 1, peers: 4, options: { limits } });
    for (const { peer } of sim.peers) peer.update({ metadata: { blob: "x".repeat(1_000_000) } });
    sim.expectAgreement({ withinMs: 60_000 });
    const admin = await serve(sim.peer(0).peer);
    expect((await clientOf(admin, "connect").listMembers({})).members).toHaveLength(4);
    expect((await clientOf(admin, "grpc").listMembers({})).next).not.toBe("");
  });
});
