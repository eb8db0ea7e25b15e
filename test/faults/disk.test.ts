// Fills the disk that holds a peer's snapshot (the state that the peer saves in its data directory). The peer must keep
// running, must be able to restart, and must write the snapshot again when space is freed.

import { appendFile, mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";
import type { Network } from "./support/network.js";
import { runCommand } from "./support/run-command.js";

const DISK = "size=64k";
const DISK_BYTES = 64 * 1_024;
const CANNOT = "cannot be written (ENOSPC";
const AGAIN = "is written again";

faultTest(
  "an agent keeps running and can restart while the disk of its data directory is full, and saves its state again after space is freed",
  {
    prepare: mountDisk,
    flags: (host, folder) => ["--data-dir", join(folder, `${host.name}-data`)],
  },
  async (cluster) => {
    const { victim, others } = cluster.roles;
    const kept = cluster.latestRoundOf(victim);
    const infoFile = join(diskOf(cluster.folder), "info.json");
    await cluster.until(async () =>
      expect(await readFile(infoFile, "utf8")).toContain(`"${kept}"`),
    );
    cluster.sightings.begin("the disk of h6 is full");
    await fill(cluster);
    await cluster.update();
    await cluster.agreed();
    await cluster.until(async () => expect(await cluster.agent(victim).log()).toContain(CANNOT));
    cluster.expectRemovedOnly([]);
    cluster.sightings.begin("h6 killed, and started again with its disk full");
    await cluster.restartVictim();
    // Expect the restarted agent to announce the last info that it managed to write to disk.
    cluster.notes(victim, kept);
    await cluster.agreed();
    await cluster.update();
    await cluster.agreed();
    cluster.sightings.begin("there is room again");
    await rm(fillingOf(cluster.folder));
    await cluster.update();
    await cluster.agreed();
    await cluster.until(async () => expect(await cluster.agent(victim).log()).toContain(AGAIN));
    cluster.expectRemovedOnly([victim], others);
  },
);

async function mountDisk(_network: Network, folder: string): Promise<AsyncDisposable> {
  const disk = diskOf(folder);
  await mkdir(disk);
  await runCommand("mount", ["-t", "tmpfs", "-o", DISK, "gossip-faults", disk]);
  return {
    [Symbol.asyncDispose]: async () => {
      await runCommand("umount", [disk]);
    },
  };
}

/** Uses up all free space on the disk. */
async function fill(cluster: FaultCluster): Promise<void> {
  const { folder } = cluster;
  const takeRoom = () =>
    expect(appendFile(fillingOf(folder), Buffer.alloc(2 * DISK_BYTES))).rejects.toThrow(/ENOSPC/);
  await takeRoom();
  // If the agent is replacing a file right now, the replacement frees the old file's space. Wait until no temporary
  // file remains, and then fill the disk again.
  await cluster.until(async () =>
    expect(`${await readdir(diskOf(folder))}`).not.toContain(".json."),
  );
  await takeRoom();
}

function fillingOf(folder: string): string {
  return join(diskOf(folder), "filling");
}

/** The data directory of h6, the last host. */
function diskOf(folder: string): string {
  return join(folder, "h6-data");
}
