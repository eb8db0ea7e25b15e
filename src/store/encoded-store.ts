// A store's calls on encoded values, for the agent's Redis server, which encodes values itself.

import { fieldsIn, fieldsText } from "../base/core/json-fields.js";
import type { Operation } from "./core/model/operation.js";
import type { Answer } from "./core/model/store-frames.js";
import { hashOf, shardOf } from "./core/model/store-frames.js";
import type { Change, Draft } from "./store-drafts.js";
import type { StoreMember } from "./store-member.js";

export function keyOperation(
  { shardCount }: StoreMember,
  name: Operation["name"],
  key: string,
  value: string | undefined,
  ttlMs: number,
  ifVersion?: number,
): Operation {
  const hash = hashOf(key);
  const shard = shardOf(hash, shardCount);
  return {
    name,
    shard,
    key,
    hash,
    value,
    ttlMs,
    ifVersion,
    expiryLagMs: Infinity,
    updateAgeMs: undefined,
    partOf: undefined,
  };
}

/** The caller must pass valid keys and values. A `ttlMs` of 0 means that the key never expires. */
export class EncodedStore {
  readonly #member: StoreMember;

  constructor(member: StoreMember) {
    this.#member = member;
  }

  get shardCount(): number {
    return this.#member.shardCount;
  }

  /** Whether an update of the key is under way, so that a later update would share its batch or the next. */
  isUpdating(key: string): boolean {
    return this.#member.caller.updates.isUpdating(key);
  }

  call<Result>(
    name: "get" | "set" | "delete",
    key: string,
    read: (answer: Answer, now: number) => Result,
    value?: string,
    ttlMs = 0,
  ): Promise<Result> {
    const member = this.#member;
    return member.caller.call(() => keyOperation(member, name, key, value, ttlMs), read);
  }

  update<Shared extends Draft, Result>(
    key: string,
    change: Change<Shared, Result>,
  ): Promise<Result> {
    const member = this.#member;
    const make = (): Operation => keyOperation(member, "set", key, undefined, 0);
    return member.caller.update(make, change, (result) => result);
  }

  /** Lists one page of a shard's keys with a prefix, in sorted order, beginning after the key `after`. */
  async page(
    shard: number,
    prefix: string,
    after?: string,
  ): Promise<{ readonly keys: string[]; readonly hasMore: boolean }> {
    const start = after === undefined ? undefined : fieldsText([after]);
    const { value = "", outcome } = await this.#scan("keys", shard, prefix, start);
    const keys = fieldsIn(value).map(String);
    return { keys, hasMore: outcome === "more-keys" && keys.length > 0 };
  }

  async clear(shard: number, prefix: string): Promise<void> {
    await this.#scan("clear", shard, prefix);
  }

  #scan(name: "keys" | "clear", shard: number, key: string, value?: string): Promise<Answer> {
    const operation = {
      name,
      shard,
      key,
      hash: hashOf(key),
      value,
      ttlMs: 0,
      ifVersion: undefined,
    };
    return this.#member.caller.call(
      () => operation,
      (answer) => answer,
    );
  }
}
