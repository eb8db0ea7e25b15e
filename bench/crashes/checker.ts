// The load of the crash benchmark, and its verdict. All members call a few shared keys at once. Many quiet keys cover
// the other shards, and are read before each write, so that no write hides the loss of an earlier one.

import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Store } from "../../src/store/store.js";
import {
  CheckedKey,
  type MakeCall,
  NUMBER_CALLS,
  read,
  remove,
} from "../../test/verification/workloads/store-calls.js";
import { type Cluster, type Member, note } from "./cluster.js";

const QUIET_KEYS = 300;
const SHARED_KEYS = 4;
const VISIT_INTERVAL_MS = 40;
/** A key with more failed calls is replaced, which bounds the search for an order. */
const MOST_FAILED = 3;

export class Checker {
  readonly figures = {
    "answered calls": 0,
    "calls with an unknown outcome": 0,
    "calls failed at a running member": 0,
    "keys that are not linearizable": 0,
  };
  readonly #cluster: Cluster;
  readonly #keys: CheckedKey[] = [];
  readonly #sharedKeys = this.#addKeys(SHARED_KEYS);
  #quietKeys = this.#addKeys(QUIET_KEYS);
  readonly #visits = new Map<CheckedKey, Promise<unknown>>();
  #timer: NodeJS.Timeout | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  resume(): void {
    this.#timer = setInterval(() => {
      this.#visit(pick(this.#keys), async (key) => {
        await this.#call(key, read);
        if (this.#quietKeys.includes(key)) await this.#call(key, pick(NUMBER_CALLS));
      });
      this.#visit(pick(this.#sharedKeys), (key) => this.#contend(key));
    }, VISIT_INTERVAL_MS);
  }

  async pause(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#visits.values());
  }

  /** While paused: deletes every second quiet key, and from then on writes only new ones. */
  async deleteHalf(): Promise<void> {
    const half = this.#quietKeys.filter((_, index) => index % 2 === 0);
    await Promise.all(half.map((key) => this.#call(key, remove)));
    this.#quietKeys = this.#addKeys(QUIET_KEYS);
  }

  /** Reads every key for the last time, and judges its history. */
  async finish(): Promise<void> {
    await this.pause();
    await sleep(2000);
    for (const key of this.#keys) {
      if (!(await this.#call(key, read))) throw new Error(`the last read of ${key.name} failed`);
      const violation = key.history.violation();
      if (violation === undefined) continue;
      note(`WRONG: ${key.name} ${violation}`);
      this.figures["keys that are not linearizable"] += 1;
    }
  }

  #visit(key: CheckedKey, makeCalls: (key: CheckedKey) => Promise<void>): void {
    if (this.#visits.has(key)) return;
    const visit = makeCalls(key).finally(() => this.#visits.delete(key));
    this.#visits.set(key, visit);
  }

  async #contend(key: CheckedKey): Promise<void> {
    const { serving } = this.#cluster;
    await Promise.all(serving.map((member) => this.#call(key, pick(NUMBER_CALLS), member)));
    if (key.history.failedCount > MOST_FAILED)
      this.#sharedKeys.splice(this.#sharedKeys.indexOf(key), 1, ...this.#addKeys(1));
  }

  /** Resolves with true if the call was answered. */
  async #call(
    key: CheckedKey,
    make: MakeCall,
    member = this.#cluster.sample(1)[0],
  ): Promise<boolean> {
    if (member === undefined) return false;
    const call = make(storeOf(member), key, randomInt(1, 2 ** 36));
    const end = key.history.begin(member.address, call);
    try {
      end({ result: await call.answer });
      this.figures["answered calls"] += 1;
      return true;
    } catch (error) {
      end("failed");
      this.figures["calls with an unknown outcome"] += 1;
      if (this.#cluster.serving.includes(member)) {
        this.figures["calls failed at a running member"] += 1;
        note(`${call.text} of ${key.name} fails at ${member.address}: ${error}`);
      }
      return false;
    }
  }

  #addKeys(count: number): CheckedKey[] {
    for (let left = count; left > 0; left -= 1)
      this.#keys.push(new CheckedKey(`key-${this.#keys.length}`, 0, () => performance.now()));
    return this.#keys.slice(-count);
  }
}

/** Passes each call to the store in the member's process. */
function storeOf(member: Member): Store {
  return new Proxy({} as Store, {
    get:
      (_, method) =>
      (...args: unknown[]) =>
        member.call("store", method, ...args),
  });
}

function pick<Item>(items: readonly Item[]): Item {
  return items[randomInt(items.length)] as Item;
}
