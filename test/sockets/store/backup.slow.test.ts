// Follows the steps of docs/operate/disks.md#backups with real directories.

import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Peer } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../support/folder.js";

const KEYS = Array.from({ length: 40 }, (_, index) => `k${index}`);
const SHARDS = 8;

/** Three members, each with its own data directory. */
class Cluster {
  readonly dirs = [testFolder(), testFolder(), testFolder()];
  readonly peers: Peer[] = [];
  readonly stores = [];

  async start(indexes = [0, 1, 2], { isRestored = false } = {}): Promise<void> {
    for (const index of indexes) {
      const seeds = this.peers.flatMap(({ address }, other) => (other === index ? [] : address));
      const peer = await Peer.start({ address: "127.0.0.1:0", seeds, dataDir: this.dirs[index] });
      onTestFinished(() => peer.stop());
      this.peers[index] = peer;
      this.stores[index] = peer.runtime.features.stores.open("s", { onError: () => {} }, SHARDS);
    }
    if (isRestored) {
      await expect
        .poll(() => this.peers[0].storeStats()[0].holders, { timeout: 30_000 })
        .toHaveLength(3);
      await this.stores[0].acceptOldCopies();
    }
    for (const peer of this.peers) {
      await expect
        .poll(() => peer.storeStats()[0], { timeout: 30_000 })
        .toMatchObject({ holders: { length: 3 }, shardsWithoutBackup: 0 });
    }
  }

  restore(backups: string[]): void {
    for (const [index, dir] of this.dirs.entries()) {
      rmSync(dir, { recursive: true });
      cpSync(backups[index], dir, { recursive: true });
    }
  }

  async keyCount(): Promise<number> {
    return (await Promise.all(KEYS.map((key) => this.stores[0].get(key)))).filter(Boolean).length;
  }
}

test("a store's keys can be restored from backups of its members' data directories, both into a staging cluster and after a clear() in production", async () => {
  const [live, staging] = [new Cluster(), new Cluster()];
  const backups = live.dirs.map(() => testFolder());
  await live.start();
  await Promise.all(KEYS.map((key) => live.stores[0].set(key, 1)));
  for (const [index, backup] of backups.entries()) {
    await live.peers[index].leave();
    cpSync(live.dirs[index], backup, { recursive: true });
    await live.start([index]);
  }

  staging.restore(backups);
  for (const dir of staging.dirs) rmSync(join(dir, "snapshot.json"));
  await staging.start([0, 1, 2], { isRestored: true });
  expect(await staging.keyCount()).toBe(KEYS.length);
  await staging.stores[0].clear();
  expect(await live.keyCount()).toBe(KEYS.length);

  await live.stores[0].clear();
  await Promise.all(live.peers.splice(0).map((peer) => peer.leave()));
  live.restore(backups);
  await live.start([0, 1, 2], { isRestored: true });
  expect(await live.keyCount()).toBe(KEYS.length);
}, 120_000);
