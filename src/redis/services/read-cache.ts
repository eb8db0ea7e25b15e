// The replies with which an agent answers repeated reads itself.
//
// Invariant: a reply is used only while the store vouches for its permit, and until its key is revoked or may have
// expired. The primary answers nobody from a key's change on until every agent has dropped the key or lost its lease.

import type { Clock } from "../../base/time/clock.js";
import type { Permit } from "../../store/atomic-store.js";
import { hashOf } from "../../store/core/model/store-frames.js";
import { decodeUnit } from "../core/batch-format.js";
import type { CommandRecord } from "../core/command-records.js";
import { plainHeadKeyOf } from "../core/data/stored-format.js";
import { detached, unpackOne } from "../core/packing.js";
import { decodeGrant } from "../core/primary/grants.js";
import { CLOCK_STEP_MS } from "./primary-clocks.js";

/** The heap that an entry takes in addition to its texts. */
const ENTRY_BYTES = 400;
/** A key's entries are dropped at this number, because some reads, such as a range up to now, never repeat. */
const MAX_ENTRIES_OF_KEY = 1_024;
/** An entry is used for only this share of its key's lifetime, because the primary's clock may run faster. */
const LIFETIME_SHARE = 0.9;
/** The primary learns this much later of the reads that it must count for eviction. */
const REPORT_MS = 20;
const PROLONGING = new Set(["expire", "expireat", "pexpire", "pexpireat", "persist", "getex"]);

/** The entries of the keys that have one hash. */
interface KeyReads {
  entries: readonly CachedRead[];
  /** Whether it has answered a read since the cache was last trimmed. */
  isUsed: boolean;
}

export interface CachedRead {
  readonly unit: string;
  readonly reply: string;
  readonly keyExists: boolean;
  readonly endsAtMs: number;
  readonly permit: Permit;
  readonly group: KeyReads;
  isDropped: boolean;
}

/** What a call in flight needs to add its replies. */
export interface Filling {
  permit: Permit | undefined;
  /** A revocation can overtake the answer that it concerns. */
  readonly revoked: Set<number>;
  end(): void;
}

export interface CacheHost {
  readonly clock: Clock;
  readonly limits: { readonly cacheBytes: number };
  readonly counts: { hits: number; misses: number };
  mayUse(permit: Permit, now: number): boolean;
  mayEvict(): boolean;
  reportUses(headKeys: string[]): void;
}

export class ReadCache {
  /** Whether a client has sent a read that could be cached. Until then, the agent needs no lease. */
  isWanted = false;
  bytes = 0;
  readonly #host: CacheHost;
  /**
   * By the hashes of their units, because V8 interns each new string that a Map looks up. Of two units with one hash,
   * only the later is kept.
   */
  readonly #byUnit = new Map<number, CachedRead>();
  /** The oldest comes first. */
  readonly #groups = new Map<number, KeyReads>();
  readonly #fillings = new Set<Filling>();
  /** For each key whose use the primary has yet to learn, a unit that names it. */
  readonly #unreported = new Map<KeyReads, string>();

  constructor(host: CacheHost) {
    this.#host = host;
  }

  /** Returns the entry that could answer an encoded unit now. */
  find(unit: string): CachedRead | undefined {
    this.isWanted = true;
    const entry = this.#byUnit.get(hashOf(unit));
    return entry?.unit === unit && this.isCurrent(entry) ? entry : undefined;
  }

  isCurrent({ isDropped, endsAtMs, permit }: CachedRead): boolean {
    const now = this.#host.clock.now();
    return !isDropped && now < endsAtMs && this.#host.mayUse(permit, now);
  }

  /** Counts a read that the primary has not seen. */
  onHit({ keyExists, unit, group }: CachedRead): void {
    const { counts, clock } = this.#host;
    group.isUsed = true;
    if (keyExists) counts.hits += 1;
    else counts.misses += 1;
    if (!keyExists || !this.#host.mayEvict()) return;
    if (this.#unreported.size === 0) clock.setTimer(() => this.#report(), REPORT_MS);
    this.#unreported.set(group, unit);
  }

  beginFilling(): Filling {
    const end = (): void => void this.#fillings.delete(filling);
    const filling: Filling = { permit: undefined, revoked: new Set(), end };
    this.#fillings.add(filling);
    return filling;
  }

  /** Keeps a granted reply, if it may, and returns it as the client gets it. */
  add(unit: string, granted: string, filling: Filling | undefined): string {
    const { reply, keyExists, lifetimeMs } = decodeGrant(granted);
    if (filling?.permit === undefined || !this.#fillings.has(filling)) return reply;
    const ownUnit = detached(unit);
    const hash = hashOf(headKeyIn(ownUnit));
    if (filling.revoked.has(hash)) return reply;
    const { permit } = filling;
    const endsAtMs = permit.askedAtMs + LIFETIME_SHARE * lifetimeMs - 2 * CLOCK_STEP_MS;
    const group = this.#groupOf(hash);
    const kept = detached(reply);
    const entry = {
      unit: ownUnit,
      reply: kept,
      keyExists,
      endsAtMs,
      permit,
      group,
      isDropped: false,
    };
    this.#put(entry);
    if (this.bytes > this.#host.limits.cacheBytes) this.#trim();
    return reply;
  }

  /**
   * Drops the first key of a write that is about to be sent. The revocation would come a round trip later, and a read
   * on another connection would overtake the write until then.
   */
  onWrite({ name, keyRange }: CommandRecord, database: number, words: readonly string[]): void {
    if (this.#groups.size === 0 || keyRange[0] !== 1 || PROLONGING.has(name)) return;
    this.#drop(hashOf(plainHeadKeyOf(database, words[1] as string)));
  }

  revoke(hashes: readonly number[]): void {
    for (const hash of hashes) {
      this.#drop(hash);
      for (const { revoked } of this.#fillings) revoked.add(hash);
    }
  }

  #groupOf(hash: number): KeyReads {
    if (this.#groups.get(hash)?.entries.length === MAX_ENTRIES_OF_KEY) this.#drop(hash);
    return this.#groups.getOrInsertComputed(hash, () => ({ entries: [], isUsed: false }));
  }

  #put(entry: CachedRead): void {
    const unitHash = hashOf(entry.unit);
    const old = this.#byUnit.get(unitHash);
    if (old !== undefined) {
      old.group.entries = old.group.entries.filter((each) => each !== old);
      this.#remove(old);
    }
    // Most keys have one entry, and `push` would reserve room for 17.
    const { group } = entry;
    group.entries = group.entries.length === 0 ? [entry] : [...group.entries, entry];
    this.#byUnit.set(unitHash, entry);
    this.bytes += heapBytesOf(entry);
  }

  #remove(entry: CachedRead): void {
    entry.isDropped = true;
    this.bytes -= heapBytesOf(entry);
    this.#byUnit.delete(hashOf(entry.unit));
  }

  #drop(hash: number): void {
    const group = this.#groups.get(hash);
    if (group === undefined) return;
    for (const entry of group.entries) this.#remove(entry);
    this.#groups.delete(hash);
  }

  /** Frees an eighth of the cache. A key that has been used gets a second chance. */
  #trim(): void {
    for (const [hash, group] of this.#groups) {
      if (this.bytes <= 0.875 * this.#host.limits.cacheBytes) return;
      if (!group.isUsed) this.#drop(hash);
      else {
        group.isUsed = false;
        this.#groups.delete(hash);
        this.#groups.set(hash, group);
      }
    }
  }

  #report(): void {
    this.#host.reportUses(Array.from(this.#unreported.values(), headKeyIn));
    this.#unreported.clear();
  }
}

function headKeyIn(unit: string): string {
  const { database, words } = decodeUnit(unpackOne(unit, 0));
  return plainHeadKeyOf(database, words[1] as string);
}

function heapBytesOf({ unit, reply }: CachedRead): number {
  return ENTRY_BYTES + 2 * unit.length + reply.length;
}
