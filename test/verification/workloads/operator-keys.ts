// Writes and checks the store keys in a simulation of operator actions, such as stopping members and restoring backups.

import type { Store } from "../../../src/store/store.js";
import { GuaranteeViolation, type StoreCluster } from "./store-cluster.js";
import { HOUR_MS } from "./store-incidents.js";

const KEYS = Array.from({ length: 24 }, (_, index) => `key-${index}`);
/**
 * The TTL of each key. It is longer than the simulation, so no key should expire. It is shorter than the clock error
 * that the simulated operator introduces, so a member with a wrong clock could expire a key by mistake.
 */
export const LIFETIME_MS = 6 * HOUR_MS;
/** How long to wait for a member to report lost keys. A holder batches such reports for a second. */
const REPORT_MS = 1_500;

/**
 * Writes store keys, remembers the latest acknowledged write of each, and checks that the store still has those values.
 */
export class OperatorKeys {
  readonly #cluster: StoreCluster;
  readonly #values = new Map<string, unknown>();
  readonly #writtenAtMs = new Map<string, number>();
  #lastValue = 0;

  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
  }

  /** Sets or deletes about the given fraction of the keys. */
  async write(share: number): Promise<void> {
    const cluster = this.#cluster;
    await cluster.acceptIfClosed();
    const store = someStoreOf(cluster);
    const writes = KEYS.filter(() => cluster.random() < share).map((key) => {
      this.#lastValue += 1;
      const value = cluster.random() < 0.3 ? undefined : this.#lastValue;
      this.#values.set(key, value);
      this.#writtenAtMs.set(key, cluster.sim.nowMs);
      return value ? store.set(key, value, { ttlMs: LIFETIME_MS }) : store.delete(key);
    });
    await cluster.finish(Promise.all(writes));
  }

  async expectExact(): Promise<void> {
    const fault = await this.#firstFault();
    if (fault !== undefined) throw new GuaranteeViolation(fault);
  }

  /**
   * Checks that all keys have their latest values, or else that a member has reported a data loss. `reportsBefore` is
   * the number of loss reports before the incident, and those do not count.
   */
  async expectExactOrReported(reportsBefore: number): Promise<void> {
    const fault = await this.#firstFault();
    if (fault === undefined) return;
    await this.#cluster.run(REPORT_MS);
    if (this.#cluster.lossReports === reportsBefore)
      throw new GuaranteeViolation(`${fault}, and nobody has reported that`);
  }

  /** Checks that the writes since `servedAtMs` have survived, even if members with other data have returned. */
  async expectLateWrites(servedAtMs: number): Promise<void> {
    const late = KEYS.filter((key) => (this.#writtenAtMs.get(key) ?? 0) >= servedAtMs);
    const fault = late.length > 0 && (await this.#firstFault(late));
    if (fault) throw new GuaranteeViolation(`a late write was undone: ${fault}`);
  }

  /**
   * Checks that a graceful stop loses no more data than a kill. `afterStop` is a cluster started from a member's disk
   * after a graceful stop, and `afterKill` is one started from the disk after a kill. Every key that has its latest
   * value in `afterKill` must also have that value in `afterStop`.
   */
  async expectNoLess(afterStop: StoreCluster, afterKill: StoreCluster): Promise<void> {
    const [stopped, killed] = [await readAll(afterStop), await readAll(afterKill)];
    for (const [key, value] of this.#values) {
      if (value !== undefined && killed.get(key) === value && stopped.get(key) !== value)
        throw new GuaranteeViolation(
          `${key} is on the disk after a kill, but not after a planned stop`,
        );
    }
  }

  async #firstFault(keys: readonly string[] = KEYS): Promise<string | undefined> {
    const found = await readAll(this.#cluster);
    const key = keys.find((each) => found.get(each) !== this.#values.get(each));
    return key && `${key} is ${found.get(key)}, and should be ${this.#values.get(key)}`;
  }
}

async function readAll(cluster: StoreCluster): Promise<Map<string, unknown>> {
  await cluster.acceptIfClosed();
  const store = someStoreOf(cluster);
  const reads = KEYS.map(async (key) => [key, await store.get(key)] as const);
  return new Map(await cluster.finish(Promise.all(reads)));
}

function someStoreOf(cluster: StoreCluster): Store {
  return cluster.pick([...cluster.processes.values()]).store;
}
