// Simulates what human operators do to members and their data directories.

import { randomIndex } from "../../../src/base/core/random.js";
import { SimDisk } from "../../../src/simulator/world/sim-disk.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { LIFETIME_MS, OperatorKeys } from "./operator-keys.js";
import { isMapFile, OperatorMaps } from "./operator-maps.js";
import { StoreCluster } from "./store-cluster.js";

/** The duration of the operator's long waits. It is longer than a store keeps the tombstone of a deleted key. */
const LONG_WAIT_MS = 900_000;
const CHANGES = ["empty", "remove a file", "clone", "restore", "copy a backup over"] as const;
type DirectoryChange = (typeof CHANGES)[number];

/** A simulated human operator, who stops members of one cluster and tampers with their data directories and clocks. */
export class Operator {
  readonly cluster: StoreCluster;
  readonly keys: OperatorKeys;
  readonly maps: OperatorMaps;
  /** The machines that were removed in a scale-down. They keep their disks, and may be started again. */
  readonly retired: SimPeer[] = [];
  readonly #backups = new Map<SimPeer, SimDisk[]>();
  #hasSetClockWrong = false;

  constructor(cluster: StoreCluster) {
    this.cluster = cluster;
    this.keys = new OperatorKeys(cluster);
    this.maps = new OperatorMaps(cluster);
  }

  /**
   * Sets or deletes about the given fraction of all map and store keys. The store is written last, so that a kill can
   * follow its writes immediately.
   */
  async write(share = 0.3): Promise<void> {
    await this.maps.write(share);
    await this.keys.write(share);
  }

  async settle(): Promise<void> {
    await this.cluster.acceptIfClosed();
    await this.cluster.runWhile(() => this.cluster.whyUnsettled());
  }

  /**
   * Waits for a random short time, or sometimes a long time. The members are paused for most of a long wait, so that it
   * costs few simulation steps.
   */
  async wait(): Promise<void> {
    const { cluster } = this;
    const { sim } = cluster;
    if (cluster.random() < 0.8) return await cluster.run(cluster.drawMs(15_000));
    for (const peer of sim.running) sim.pause(peer);
    await cluster.run(LONG_WAIT_MS);
    for (const peer of sim.running) sim.resume(peer);
    await cluster.run(6_000);
  }

  /**
   * Stops the given members together, either gracefully or by killing them. Their disks are backed up beforehand. After
   * a graceful stop, the disks are backed up again, and each is checked to contain at least the data that would have
   * survived a kill.
   */
  async stop(peers: readonly SimPeer[]): Promise<void> {
    const { cluster } = this;
    const isPlanned = cluster.random() < 0.7;
    if (isPlanned) await this.maps.writeUnsaved(peers);
    const before = new Map(peers.map((peer) => [peer, this.#backUp(peer)]));
    for (const peer of peers) cluster.sim[isPlanned ? "leave" : "crash"](peer);
    await cluster.runWhile(() => peers.some(({ isRunning }) => isRunning) && "a leave goes on");
    if (!isPlanned) return;
    for (const [peer, disk] of before) {
      const [afterStop, afterKill] = [this.#startAlone(this.#backUp(peer)), this.#startAlone(disk)];
      await this.keys.expectNoLess(afterStop, afterKill);
      this.maps.expectKeptByStop(peer, afterStop, afterKill);
    }
  }

  /**
   * Sometimes sets the clock of a member several hours wrong just before the member starts, and corrects the clock
   * shortly afterwards. This happens at most once per simulation.
   */
  perhapsSetClockWrong(peer: SimPeer): void {
    const { cluster } = this;
    if (this.#hasSetClockWrong || cluster.random() < 0.6) return;
    this.#hasSetClockWrong = true;
    const errorMs = cluster.pick([-1.5, 1.5]) * LIFETIME_MS;
    cluster.sim.jumpClock(peer, errorMs);
    cluster.sim.after(cluster.drawMs(3_000), () => cluster.sim.jumpClock(peer, -errorMs));
  }

  /** Makes a random change to a stopped member's data directory, and returns the kind of change. */
  changeDirectory(peer: SimPeer, other: SimPeer): DirectoryChange {
    const { cluster } = this;
    const change = cluster.pick(CHANGES);
    const backup = cluster.pick(this.#backups.get(peer) ?? []).clone();
    cluster.tell(`the directory of ${peer.name}: ${change}`);
    if (change === "empty") peer.files = new SimDisk();
    else if (change === "remove a file") this.removeFile(peer);
    else if (change === "clone") peer.files = other.files.clone();
    else if (change === "restore") peer.files = backup;
    else for (const [name, file] of backup.files) peer.files.files.set(name, file);
    return change;
  }

  /** Deletes one store file and one map file from the member's disk. */
  removeFile(peer: SimPeer): void {
    const { name } = peer;
    const { files } = peer.files;
    this.maps.removeFile(peer);
    const file = this.cluster.pick([...files.keys()].filter((each) => !isMapFile(each)));
    this.cluster.tell(`removed at ${name}: ${file}`);
    files.delete(file);
  }

  /** Starts a single member from a copy of the disk, in a separate simulation. */
  #startAlone(disk: SimDisk): StoreCluster {
    const { random, shape } = this.cluster;
    const world = new StoreCluster(randomIndex(2 ** 32, random), shape);
    const peer = world.takeSpare();
    peer.files = disk.clone();
    world.start(peer);
    return world;
  }

  #backUp(peer: SimPeer): SimDisk {
    const backup = peer.files.clone();
    this.#backups.set(peer, [...(this.#backups.get(peer) ?? []), backup]);
    return backup;
  }
}
