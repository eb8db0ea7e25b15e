// The store keys that an operator run writes, and the checks of their values.

import type { Store } from "../../store/store.js";
import { GuaranteeViolation, type StoreCluster } from "./store-cluster.js";
import { HOUR_MS } from "./store-incidents.js";

const KEYS = Array.from({ length: 24 }, (_, index) => `key-${index}`);
/** The lifetime of each key. It is longer than a run, but shorter than the error of a clock that is set wrong. */
export const LIFETIME_MS = 6 * HOUR_MS;
/** How long to wait for a loss report, since a holder batches its reports for a second. */
const REPORT_MS = 1_500;
const GUESSING_MS = 600_000;

/** The latest acknowledged write of each key. */
export class OperatorKeys {
  readonly #cluster: StoreCluster;
  readonly #values = new Map<string, unknown>();
  readonly #writtenAtMs = new Map<string, number>();
  readonly #deletedAtMs = new Map<string, number>();
  #lastValue = 0;

  constructor(cluster: StoreCluster) {
    this.#cluster = cluster;
  }

  /** Sets or deletes about the given fraction of the keys. */
  async write(share: number): Promise<void> {
    const cluster = this.#cluster;
    const store = someStoreOf(cluster);
    const writes = KEYS.filter(() => cluster.random() < share).map((key) => {
      this.#lastValue += 1;
      const value = cluster.random() < 0.3 ? undefined : this.#lastValue;
      this.#values.set(key, value);
      this.#writtenAtMs.set(key, cluster.sim.nowMs);
      if (value === undefined) this.#deletedAtMs.set(key, cluster.sim.nowMs);
      return value ? store.set(key, value, { ttlMs: LIFETIME_MS }) : store.delete(key);
    });
    await cluster.finish(Promise.all(writes));
  }

  async expectExact(): Promise<void> {
    const fault = await this.#firstFault();
    if (fault !== undefined) throw new GuaranteeViolation(fault);
  }

  /**
   * Checks that all keys have their latest values, unless a loss has been reported since the count was `reportsBefore`.
   */
  async expectExactOrReported(reportsBefore: number): Promise<void> {
    const fault = await this.#firstFault();
    if (fault === undefined) return;
    await this.#cluster.run(REPORT_MS);
    if (this.#cluster.lossReports === reportsBefore)
      throw new GuaranteeViolation(`${fault}, and nobody has reported that`);
  }

  /** Returns the keys that have not been deleted since `sinceMs`. */
  undeletedSince(sinceMs: number): string[] {
    return KEYS.filter((key) => (this.#deletedAtMs.get(key) ?? 0) < sinceMs);
  }

  /**
   * Checks the keys written at least ten minutes after an outdated copy first served. Those writes must survive, even
   * if a loss was reported.
   */
  async expectLateWrites(keys: readonly string[], servedAtMs: number): Promise<void> {
    const late = keys.filter(
      (key) => (this.#writtenAtMs.get(key) ?? 0) >= servedAtMs + GUESSING_MS,
    );
    const fault = late.length > 0 && (await this.#firstFault(late));
    if (fault) throw new GuaranteeViolation(`a late write was undone: ${fault}`);
  }

  /** Checks that every key that survives a kill also survives a planned stop. */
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
  const store = someStoreOf(cluster);
  const reads = KEYS.map(async (key) => [key, await store.get(key)] as const);
  return new Map(await cluster.finish(Promise.all(reads)));
}

function someStoreOf(cluster: StoreCluster): Store {
  return cluster.pick([...cluster.processes.values()]).store;
}
