// The load of the crash benchmark, and its verdict. A key has one call at a time and is read before
// each write, so its value is known, and no write hides the loss of an earlier one.

import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, type Member, note } from "./cluster.js";

const WRITABLE_KEYS = 300;
const VISIT_INTERVAL_MS = 40;

type Value = number | undefined;

interface Key {
  readonly name: string;
  readonly isCounter: boolean;
  /** The acknowledged value, and after it that of a write without an answer. */
  allowed: Value[];
  isWritable: boolean;
  wrongReads: number;
}

export class Checker {
  readonly calls = { "acknowledged writes": 0, reads: 0, "calls failed at a running member": 0 };
  readonly faults = { "lost writes": 0, "doubled writes": 0, "revived keys": 0, "stale reads": 0 };
  readonly #cluster: Cluster;
  readonly #keys: Key[] = [];
  readonly #visits = new Map<Key, Promise<unknown>>();
  #timer: NodeJS.Timeout | undefined;
  #nextValue = 1;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    for (let index = 0; index < WRITABLE_KEYS; index += 1) this.#addKey();
  }

  resume(): void {
    this.#timer = setInterval(() => {
      const key = this.#keys[randomInt(this.#keys.length)];
      if (key === undefined || this.#visits.has(key)) return;
      const visit = this.#visit(key).finally(() => this.#visits.delete(key));
      this.#visits.set(key, visit);
    }, VISIT_INTERVAL_MS);
  }

  async pause(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#visits.values());
  }

  /** While paused: deletes every second key, and from then on writes only new keys. */
  async deleteHalf(): Promise<void> {
    const keys = this.#keys.filter((key) => key.isWritable);
    const half = keys.filter((_, index) => index % 2 === 0);
    await Promise.all(half.map((key) => this.#write(key, "delete", undefined)));
    for (const key of keys) this.#retire(key);
  }

  /** Reads every key for the last time. If it is right again, its wrong reads were only stale. */
  async finish({ child }: Member): Promise<void> {
    await this.pause();
    await sleep(2000);
    for (const { name, isCounter, allowed, wrongReads } of this.#keys) {
      const value = await child.call<Value>("get", name);
      if (allowed.includes(value)) {
        this.faults["stale reads"] += wrongReads;
        continue;
      }
      note(`WRONG: ${name} ends as ${value}, not ${allowed.map(String).join(" or ")}`);
      const [expected] = allowed;
      if (expected === undefined) this.faults["revived keys"] += 1;
      else if (isCounter && (value ?? 0) > expected) this.faults["doubled writes"] += 1;
      else this.faults["lost writes"] += 1;
    }
  }

  async #visit(key: Key): Promise<void> {
    const answer = await this.#call("get", key);
    if (answer === undefined) return;
    this.calls.reads += 1;
    const { value, address } = answer;
    if (!key.allowed.includes(value)) {
      const expected = key.allowed.map(String).join(" or ");
      note(`WRONG: ${address} reads ${key.name} as ${value}, not ${expected}`);
      key.wrongReads += 1;
      this.#retire(key);
      return;
    }
    key.allowed = key.allowed.slice(key.allowed.indexOf(value));
    if (!key.isWritable) return;
    if (key.isCounter) await this.#write(key, "increment", (value ?? 0) + 1);
    else if (Math.random() < 0.3) await this.#write(key, "delete", undefined);
    else await this.#write(key, "set", this.#nextValue++);
  }

  async #write(key: Key, method: string, result: Value): Promise<void> {
    if (await this.#call(method, key, result)) {
      this.calls["acknowledged writes"] += 1;
      key.allowed = [result];
    } else {
      // It may still take effect, and would then overwrite a later write.
      key.allowed.push(result);
      this.#retire(key);
    }
  }

  /** Calls a random member. Gives undefined if the call fails. */
  async #call(
    method: string,
    key: Key,
    value?: Value,
  ): Promise<{ value: Value; address: string } | undefined> {
    const [member] = this.#cluster.sample(1);
    if (member === undefined) return undefined;
    const { child, address } = member;
    try {
      return { value: await child.call<Value>(method, key.name, value), address };
    } catch (error) {
      if (this.#cluster.members.includes(member)) {
        this.calls["calls failed at a running member"] += 1;
        note(`${method} of ${key.name} fails at ${address}: ${error}`);
      }
      return undefined;
    }
  }

  #retire(key: Key): void {
    if (key.isWritable) this.#addKey();
    key.isWritable = false;
  }

  #addKey(): void {
    const isCounter = this.#keys.length % 3 === 0;
    const name = `${isCounter ? "counter" : "value"}-${this.#keys.length}`;
    this.#keys.push({ name, isCounter, allowed: [undefined], isWritable: true, wrongReads: 0 });
  }
}
