// The replicas of a bad release crash soon after their start. So while much older holders exist, a new holder has its
// backups there. If that would leave both copies on one machine or in one zone, it declines to hold shards.

import { encodeFields } from "../../../base/core/json-fields.js";
import type { StoreContext } from "./store-context.js";
import { PROBATION_TABLE, type ProbationNotice } from "./store-directory.js";

const PROBATION_MS = 180_000;
/** Members that start within this time of the oldest one have started together with it. */
const SAME_START_MS = 10_000;
/** Backups are spread unevenly, so each older holder is given only this share of its `maxBytes`. */
const USABLE_SHARE = 0.8;

type Context = Pick<
  StoreContext,
  "mesh" | "registry" | "directory" | "shardCount" | "rules" | "usage"
>;

/** This member's probation as a holder of one store. */
export class Probation {
  readonly #context: Context;
  /** The number of the oldest holders that have room for all shards. It only rises, so that backups stay put. */
  #leastTrusted = 1;
  #notice: ProbationNotice | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Returns true if that may change a backup. */
  review(openShards: number, now: number): boolean {
    const { directory, usage, rules, shardCount } = this.#context;
    // Its own shards stand for the size of the store.
    const storeBytes = (usage.heldBytes * shardCount) / Math.max(1, openShards);
    const fellows = this.#fellows(storeBytes, now);
    const hasChanged = directory.avoid(fellows);
    const isTooLarge = this.#notice === "too-large" || storeBytes > USABLE_SHARE * rules.maxBytes;
    if (this.#prefersFellow(fellows)) this.#announce("declines", now);
    else if (isTooLarge && directory.hasProbationNotice("declines"))
      this.#announce("too-large", now);
    else this.#announce(undefined, now);
    return hasChanged;
  }

  #announce(notice: ProbationNotice | undefined, now: number): void {
    const { directory, registry } = this.#context;
    if (notice === this.#notice) return;
    this.#notice = notice;
    if (notice === undefined) registry.delete(PROBATION_TABLE, directory.name, now);
    else registry.set(PROBATION_TABLE, directory.name, encodeFields([notice]), now);
  }

  /** Whether a fellow ranks above the older holders that take work. That is the same for all shards. */
  #prefersFellow(fellows: readonly string[]): boolean {
    if (fellows.length === 0) return false;
    const { directory, mesh } = this.#context;
    const backups = directory.backupsOf(0, mesh.membership.address);
    const isOlderTaker = (address: string): boolean =>
      !fellows.includes(address) && (directory.candidates.get(address)?.weight ?? 0) > 0;
    return fellows.includes(backups[0] ?? "") && backups.some(isOlderTaker);
  }

  /** If this member is on probation, all that are. */
  #fellows(storeBytes: number, now: number): string[] {
    const { directory, mesh, rules } = this.#context;
    const { membership } = mesh;
    const ageMs = membership.wallMs(now) - membership.generation();
    if (ageMs >= PROBATION_MS) return [];
    if (storeBytes > rules.maxBytes) {
      const needed = Math.ceil(storeBytes / (USABLE_SHARE * rules.maxBytes));
      this.#leastTrusted = Math.max(this.#leastTrusted, needed);
    }
    const oldestFirst = Array.from(directory.holders.keys(), (address) => ({
      address,
      ageMs:
        address === membership.address
          ? ageMs
          : membership.wallMs(now) - membership.generationOf(address),
    })).sort((a, b) => b.ageMs - a.ageMs);
    const provenMs = Math.min(PROBATION_MS, (oldestFirst[0]?.ageMs ?? 0) - SAME_START_MS);
    if (ageMs >= provenMs) return [];
    const unproven = oldestFirst.slice(this.#leastTrusted).filter((each) => each.ageMs < provenMs);
    return unproven.map(({ address }) => address);
  }
}
