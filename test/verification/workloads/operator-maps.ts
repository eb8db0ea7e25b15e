// Writes to maps and checks their persistence guarantees in a simulation of operator actions, such as stopping members
// and restoring backups.

import { type Random, randomIndex } from "../../../src/base/core/random.js";
import { FILE_NAME, JOURNAL_NAME } from "../../../src/maps/map-loader.js";
import type { SharedMap } from "../../../src/maps/shared-map.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { LIFETIME_MS } from "./operator-keys.js";
import { GuaranteeViolation, type StoreCluster } from "./store-cluster.js";

const KEYS = ["lasting", "expiring"].flatMap((map) =>
  Array.from({ length: 6 }, (_, index) => `${map}-${index}`),
);
/** The time after which a map write is certain to have been saved, provided that the disk works. */
const SAVED_MS = 1_100;
/**
 * The number of bytes at the end of a map file that the simulation never corrupts. Damage there could be mistaken for a
 * write that a crash cut short.
 */
const SPARED_BYTES = 40;

/**
 * Writes to two maps, one with expiry and one without. It remembers the latest write of each key, and checks that the
 * members still have those values.
 */
export class OperatorMaps {
  readonly #cluster: StoreCluster;
  readonly #random: Random;
  readonly #values = new Map<string, string | undefined>();
  #writes = 0;

  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
    this.#random = forkRandom(cluster.sim.seed, "operator's maps");
  }

  /** Sets or deletes about the given fraction of the keys, and waits until the writes are on disk. */
  async write(share: number): Promise<void> {
    await this.#write(this.#cluster.sim.running, share);
    await this.#cluster.run(SAVED_MS);
  }

  /**
   * Writes some keys at one of the members that are about to leave, and does not wait for the disk. The members'
   * graceful stop must then save the writes.
   */
  async writeUnsaved(leavers: readonly SimPeer[]): Promise<void> {
    await this.#write(leavers, 0.1);
  }

  async expectExact(): Promise<void> {
    await this.#expectAll((key) => this.#values.get(key));
  }

  /** Checks that all members converge on the same values, whatever their disks have lost. */
  async expectAgreement(): Promise<void> {
    await this.#expectAll((key) => read(this.#cluster.sim.running[0], key));
  }

  /**
   * Checks that a member's graceful stop saved every map write. If its disk was full, the stop only has to keep the
   * writes that would also have survived a kill.
   */
  expectKeptByStop(peer: SimPeer, afterStop: StoreCluster, afterKill: StoreCluster): void {
    for (const [key, value] of this.#values) {
      const isOwed = !peer.files.isFull || read(afterKill.sim.running[0], key) === value;
      if (isOwed && read(afterStop.sim.running[0], key) !== value)
        throw new GuaranteeViolation(
          `the planned stop of ${peer.name} has lost the map key ${key}`,
        );
    }
  }

  removeFile(peer: SimPeer): void {
    const name = this.#someFileName();
    if (peer.files.files.delete(name)) this.#cluster.tell(`removed at ${peer.name}: ${name}`);
  }

  /**
   * Sometimes corrupts one byte of a stopped member's map file. Returns the corrupted content, or undefined if nothing
   * was changed.
   */
  perhapsDamageFile(peer: SimPeer): Uint8Array | undefined {
    const name = this.#someFileName();
    const bytes = Buffer.concat(peer.files.files.get(name)?.chunks ?? []);
    if (bytes.length <= SPARED_BYTES || this.#random() < 0.5) return undefined;
    const at = randomIndex(bytes.length - SPARED_BYTES, this.#random);
    bytes.writeUInt8(bytes.readUInt8(at) ^ 0xff, at);
    peer.files.files.set(name, { chunks: [bytes], syncedChunks: 1 });
    this.#cluster.tell(`damaged at ${peer.name}: byte ${at} of ${name}`);
    return bytes;
  }

  expectKeptAside({ name, peer, files }: SimPeer, damaged: Uint8Array): void {
    if (peer.stats().mapFileFaults === 0)
      throw new GuaranteeViolation(`${name} has not reported its damaged map file`);
    if (!files.files.values().some(({ chunks }) => Buffer.concat(chunks).equals(damaged)))
      throw new GuaranteeViolation(`${name} has deleted its damaged map file`);
  }

  async #write(peers: readonly SimPeer[], share: number): Promise<void> {
    const peer = peers[randomIndex(peers.length, this.#random)] as SimPeer;
    const writes = KEYS.filter(() => this.#random() < share).map((key) => {
      this.#writes += 1;
      const value = this.#random() < 0.3 ? undefined : `write-${this.#writes}`;
      this.#values.set(key, value);
      const [map, options] = [mapOf(peer, key), { seenBy: "all" } as const];
      return value ? map.set(key, Buffer.from(value), options) : map.delete(key, options);
    });
    await this.#cluster.finish(Promise.all(writes));
  }

  async #expectAll(wanted: (key: string) => string | undefined): Promise<void> {
    const faultAt = (peer: SimPeer): string | undefined => {
      const key = KEYS.find((each) => read(peer, each) !== wanted(each));
      return key && `the map key ${key} is ${read(peer, key)} at ${peer.name}, not ${wanted(key)}`;
    };
    await this.#cluster.runWhile(() => this.#cluster.sim.running.map(faultAt).find(Boolean));
  }

  #someFileName(): string {
    return this.#random() < 0.5 ? FILE_NAME : JOURNAL_NAME;
  }
}

export function isMapFile(name: string): boolean {
  return name.startsWith("maps.");
}

function mapOf({ peer }: SimPeer, key: string): SharedMap {
  if (key.startsWith("lasting")) return peer.map("lasting");
  return peer.map("expiring", { expireAfterMs: LIFETIME_MS });
}

function read(peer: SimPeer | undefined, key: string): string | undefined {
  const value = peer && mapOf(peer, key).get(key);
  return value && Buffer.from(value).toString();
}
