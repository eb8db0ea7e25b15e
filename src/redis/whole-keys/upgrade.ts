// Moves the keys in the data directories of release 0.11.0, which kept them in the ordinary store `redis`, to the
// primary.
//
// The agents open that old store. One of them copies the keys, and marks the new store as upgraded. No agent serves
// before that, so a crash in the middle only makes another agent copy again.

import { loggedText } from "../../base/core/thrown.js";
import { warnOnce } from "../../base/logger.js";
import type { RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import type { AtomicOptions } from "../../store/atomic-store.js";
import type { Store } from "../../store/store.js";
import { REDIS_STORE } from "../core/batch-format.js";
import { FOR_UPGRADE } from "../core/primary/key-operations.js";
import { RedisHost } from "../services/redis-host.js";
import type { RedisKeys } from "./redis-keys.js";

/** The agents whose data directories have files of the old store. */
const FILES_TABLE = "redis-old-files";
const POLL_MS = 100;
const KEYS_AT_ONCE = 256;

export class Upgrade {
  readonly #peer: Peer;
  readonly #host: RedisHost;
  readonly #keys: RedisKeys;
  readonly #options: AtomicOptions;
  readonly #table: RegistryTable;
  readonly #ownFiles: Promise<readonly string[]>;

  constructor(peer: Peer, keys: RedisKeys, options: AtomicOptions) {
    this.#peer = peer;
    this.#host = new RedisHost(peer);
    this.#keys = keys;
    this.#options = options;
    this.#table = this.#host.registryTable(FILES_TABLE);
    this.#ownFiles = this.#findFiles();
  }

  /** Resolves when no key is left to move. Call it once the new store is ready. */
  async run(signal: AbortSignal | undefined): Promise<void> {
    const files = await this.#ownFiles;
    if (files.length === 0 && !this.#hasOldStore) return;
    if (await this.#isDone()) {
      await this.#host.retireStore(REDIS_STORE);
      return await this.#removeFiles(files);
    }
    const { whenFull } = this.#options;
    const store = this.#peer.store(REDIS_STORE, {
      ...this.#options,
      hold: files.length > 0 || this.#options.hold,
      whenFull: whenFull === "evict" ? whenFull : "refuse",
    });
    for (; !(await this.#isDone()); await this.#pause()) {
      signal?.throwIfAborted();
      await this.#step(store, signal).catch((error) => {
        warnOnce(
          this.#peer.logger,
          `redis: the keys of release 0.11.0 have not moved yet: ${loggedText(error)}`,
        );
      });
    }
    // If the clear fails, the old keys only take memory until the agents restart.
    const retire = (): Promise<void> => this.#host.retireStore(REDIS_STORE);
    void store.clear().then(retire, retire);
  }

  get #hasOldStore(): boolean {
    const directory = this.#host.stores.viewOf(REDIS_STORE);
    return directory.holders.size + directory.copiesOf(0).size > 0 || !this.#table.isEmpty();
  }

  async #step(store: Store, signal: AbortSignal | undefined): Promise<void> {
    const peer = this.#peer;
    const { holders } = this.#host.stores.viewOf(REDIS_STORE);
    if ([...holders.keys()].sort()[0] !== peer.address) return;
    const count = await this.#copy(store, signal);
    await this.#keys.call("markUpgraded", []);
    peer.logger.info(
      { keys: count },
      `redis: moved ${count} keys of release 0.11.0 to the primary`,
    );
  }

  async #copy(store: Store, signal: AbortSignal | undefined): Promise<number> {
    const copyOne = async (key: string): Promise<void> => {
      const entry = await store.entry(key);
      if (entry === undefined) return;
      await this.#keys.put(key, entry.value, {
        expiresAt: entry.expiresAt,
        ifVersion: FOR_UPGRADE,
      });
    };
    const keys: string[] = [];
    let count = 0;
    for await (const key of store.keys()) {
      count += 1;
      signal?.throwIfAborted();
      if (keys.push(key) >= KEYS_AT_ONCE) await Promise.all(keys.splice(0).map(copyOne));
    }
    await Promise.all(keys.map(copyOne));
    return count;
  }

  async #isDone(): Promise<boolean> {
    return (await this.#keys.call("isUpgraded", [])).length > 0;
  }

  async #findFiles(): Promise<readonly string[]> {
    const { storeFolder } = this.#host.stores.context;
    const { saved = [], segments = [] } =
      (await storeFolder?.filesOf(REDIS_STORE).catch(() => undefined)) ?? {};
    const files = [...saved, ...segments];
    if (files.length > 0) this.#table.set(FILES_TABLE, new Uint8Array());
    return files;
  }

  async #removeFiles(files: readonly string[]): Promise<void> {
    const { storeFolder } = this.#host.stores.context;
    if (files.length > 0) await storeFolder?.removeAllOf(REDIS_STORE);
    this.#table.delete(FILES_TABLE);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#peer.environment.setTimer(resolve, POLL_MS));
  }
}
