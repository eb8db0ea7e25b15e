// Tests shards that load their state from a database in `open` and `merge`. After a fault, no holder may continue with
// stale state.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fork } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { Network } from "./support/network.js";

const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`);
const SHARDS = 16;

/**
 * Waits until each process in `members` lists exactly `members.length` members, and the open shards of all these
 * processes add up to `SHARDS`.
 */
async function settled(members) {
  await eventually(async () => {
    const views = await Promise.all(members.map((member) => member.call("view")));
    expect(views.map((view) => view.members)).toEqual(members.map(() => members.length));
    expect(views.reduce((sum, { open }) => sum + open, 0)).toBe(SHARDS);
  }, 60_000);
}

test("counters stay in step with their database through a split, a pause and a restart, because no shard continues from a stale cached value", async () => {
  await using network = await Network.build(3);
  const { hosts } = network;
  const database = mkdtempSync(join(tmpdir(), "ledger-"));
  onTestFinished(() => rmSync(database, { recursive: true }));
  const start = ({ ip, namespace }) => {
    const args = [`${ip}:7946`, `${hosts[0].ip}:7946`, database];
    const child = fork(new URL("support/ledger.ts", import.meta.url), args, { namespace });
    onTestFinished(() => child.stop());
    return child;
  };
  let count = 0;
  const addAt = async (member) => {
    count += 1;
    expect(await member.call("add", KEYS)).toEqual(KEYS.map(() => count));
  };
  const [seed, ...others] = hosts.map(start);
  await settled([seed, ...others]);
  await addAt(seed);

  // Test both cases: the larger side writes during the split, and the isolated seed writes during the split.
  for (const writer of [others[0], seed]) {
    await network.split(hosts.slice(0, 1), hosts.slice(1));
    await Promise.all([settled([seed]), settled(others)]);
    await addAt(writer);
    await network.heal();
    await settled([seed, ...others]);
    await addAt(seed);
  }

  seed.kill("SIGSTOP");
  await settled(others);
  await addAt(others[0]);
  seed.kill("SIGCONT");
  await settled([seed, ...others]);
  await addAt(seed);

  await seed.stop();
  await settled(others);
  await addAt(others[0]);
  const restarted = start(hosts[0]);
  await settled([restarted, ...others]);
  await addAt(restarted);
}, 300_000);
