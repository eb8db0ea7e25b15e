// Tests that the linearizability checker rejects a store with one safety mechanism disabled. Each test simulates a
// fault that needs the mechanism, with new random seeds until the checker reports a violation. The unmodified store
// must then pass the same simulation.

import { afterEach, expect, test, vi } from "vitest";
import { LocalCopies } from "../../../src/store/core/backup/local-copies.js";
import { Leases } from "../../../src/store/core/cache/leases.js";
import { NearCache } from "../../../src/store/core/cache/near-cache.js";
import { Readers } from "../../../src/store/core/cache/readers.js";
import { Channel } from "../../../src/store/core/channels/channel.js";
import { Receipts } from "../../../src/store/core/copy/receipts.js";
import { ShardJobs } from "../../../src/store/core/holder/shard-jobs.js";
import { JournalSegments } from "../../../src/store/disk/journal-segments.js";
import { increment } from "../../verification/workloads/store-calls.js";
import { crashSome } from "../../verification/workloads/store-disk-incidents.js";
import {
  DEAF_MS,
  deafReader,
  type Incident,
  moveUnderReader,
  resetLinks,
} from "../../verification/workloads/store-incidents.js";
import { playStoreRun } from "../../verification/workloads/store-run.js";

// Disable the assertions and invariant checks, which would stop a broken store before its callers saw a wrong result.
vi.mock("../../../src/base/core/assert.js");
vi.mock("../../verification/checkers/store-invariants.js");

afterEach(() => void vi.restoreAllMocks());

const MOST_SEEDS = 60;

async function expectRejection(incident: Incident): Promise<void> {
  const script: Incident = async (cluster, load) => {
    await incident(cluster, load);
    await load.check();
  };
  for (let seed = 1; seed <= MOST_SEEDS; seed += 1) {
    const broken = await playStoreRun(seed, script);
    if (!broken.violation?.message.includes("not linearizable")) continue;
    vi.restoreAllMocks();
    const sound = await playStoreRun(seed, script);
    return expect(sound.violation).toBeUndefined();
  }
  expect.unreachable("the checker has accepted every run");
}

test("the linearizability checker rejects a broken store whose backups accept writes from a replaced holder", async () => {
  const { onWrites } = LocalCopies.prototype;
  vi.spyOn(LocalCopies.prototype, "onWrites").mockImplementation(function (
    this: LocalCopies,
    sender,
    frame,
    now,
  ) {
    const adopters = Array.from(this.all.values(), (local) => [local, local.channel] as const);
    for (const [local] of adopters) local.channel = sender;
    onWrites.call(this, sender, frame, now);
    for (const [local, channel] of adopters) local.channel = channel;
  });
  await expectRejection(async (cluster, load) => {
    const [holder] = cluster.shuffled();
    cluster.sim.block(holder);
    load.excuses = { idle: holder };
    load.contend([increment]);
    await cluster.run(DEAF_MS);
    // By this time another member has taken over from the blocked holder. Issue more increments. When the old holder is
    // unblocked, it replicates them to its former backup.
    load.excuses = {};
    load.contend([increment]);
    await cluster.run(30);
    cluster.sim.unblock(holder);
  });
});

test("the linearizability checker rejects a broken store that does not deduplicate retried calls", async () => {
  vi.spyOn(Receipts.prototype, "find").mockReturnValue(undefined);
  await expectRejection(resetLinks);
});

test("the linearizability checker rejects a broken store whose read leases last one second too long", async () => {
  const { onLease } = Leases.prototype;
  vi.spyOn(Leases.prototype, "onLease").mockImplementation(function (
    this: Leases,
    channel,
    frame,
    now,
  ) {
    onLease.call(this, channel, frame, now);
    if (frame.allowsCache) this.of(channel).sinceMs += 1_000;
  });
  await expectRejection(deafReader);
});

test("the linearizability checker rejects a broken store that acknowledges a write before the backup has it", async () => {
  const { addWrite } = Channel.prototype;
  const { run } = ShardJobs.prototype;
  vi.spyOn(Channel.prototype, "addWrite").mockImplementation(function (this: Channel, ...write) {
    return { ...addWrite.apply(this, write), isAcknowledged: true };
  });
  vi.spyOn(ShardJobs.prototype, "run").mockImplementation(function (this: ShardJobs, now) {
    run.call(this, now);
    this.onAck(now);
  });
  await expectRejection(async (cluster, load) => {
    const [holder, ...others] = cluster.shuffled();
    cluster.sim.partition([holder], others);
    load.contend();
    await load.burst();
    cluster.sim.killHost(holder);
    await load.drain();
    cluster.sim.heal();
    cluster.start(holder, others, "lost");
  });
});

test("the linearizability checker rejects a broken store whose journal drops its writes", async () => {
  vi.spyOn(JournalSegments.prototype, "append").mockImplementation(() => {});
  await expectRejection(async (cluster, load) => {
    if (cluster.shape.hasDisk) await crashSome(cluster, load);
  });
});

test("the linearizability checker rejects a broken store whose writes do not wait for near caches to be invalidated", async () => {
  vi.spyOn(Readers.prototype, "isRevoking").mockReturnValue(false);
  await expectRejection(deafReader);
});

test("the linearizability checker rejects a broken store whose near cache stays valid after a shard moves", async () => {
  vi.spyOn(NearCache.prototype, "onClaimChanged").mockReturnValue();
  vi.spyOn(Readers.prototype, "revokeShard").mockReturnValue();
  await expectRejection(moveUnderReader);
});
