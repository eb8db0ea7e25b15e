// This peer's own record in the legacy protocol. Only this peer writes the record. When another peer spreads a
// conflicting record for this peer's address, this peer refutes it by choosing a higher version, within bounds.

import type { Limits } from "../limits.js";
import { LEGACY_VERSION_END } from "./legacy-versions.js";
import { MAX_VERSION_ON_WIRE, type PeerInfo, type PeerRecord, sameRecord } from "./record.js";

/** The epoch from which versions and generations are counted: 2024-01-01T00:00:00Z, in milliseconds since 1970. */
export const GENERATION_EPOCH_MS = 1_704_067_200_000;
/** How far another peer's generation (its start time) may be ahead of our clock. See also `OWN_WORD_SLACK_MS`. */
export const MAX_GENERATION_LEAD_MS = 24 * 3_600_000;
/** This peer considers its own clock wrong only if other peers' clocks differ from it by at least this much. */
export const MAX_CLOCK_ERROR_MS = 12 * 3_600_000;

/**
 * Returns the initial version for a new process: the seconds since 2024-01-01. A restarted peer thus has a higher
 * version than its previous process, without persisting anything. If the clock was set back, other peers report the
 * previous process's higher version, and the new process raises its version above that. The version is never low enough
 * to be mistaken for a legacy peer's.
 */
export function startVersion(wallClockMs: number): number {
  const seconds = Math.floor((wallClockMs - GENERATION_EPOCH_MS) / 1_000);
  return Math.min(Math.max(seconds, LEGACY_VERSION_END), MAX_VERSION_ON_WIRE);
}

/**
 * Returns the generation of a new process: the milliseconds since 2024-01-01, so that a later process has a higher
 * generation.
 */
export function startGeneration(wallClockMs: number): number {
  return Math.max(1, Math.floor(wallClockMs - GENERATION_EPOCH_MS));
}

/** Holds this peer's own record for the legacy protocol, and raises its version on updates and refutations. */
export class OwnRecord {
  readonly #limits: Limits;
  readonly #startVersion: number;
  readonly #startMs: number;
  /** The version of our last update or refutation. It excludes the increases that `onUnlisted` makes. */
  #writtenVersion: number;
  /**
   * For each legacy peer whose member list lacks this peer: the amount by which `onUnlisted` last raised our version in
   * order to get listed there.
   */
  readonly #steps = new Map<string, number>();
  record: PeerRecord;

  constructor(address: string, info: PeerInfo, version: number, limits: Limits, now: number) {
    this.#limits = limits;
    this.#startVersion = version;
    this.#startMs = now;
    this.#writtenVersion = version;
    this.record = { address, version, deleted: false, name: info.name };
  }

  updateInfo(info: PeerInfo): void {
    this.#write({ name: info.name });
  }

  /** Raises the record's version to `version`, unless it is already at least that high. */
  raiseTo(version: number): void {
    if (version > this.record.version) this.#setVersion(version);
  }

  /** Marks our own record as deleted. */
  leave(): void {
    this.#write({ deleted: true });
  }

  /**
   * Refutes `claim`, a record about us from another peer, by raising our version above it. Returns whether the version
   * was raised. A record that equals ours, is older, or exceeds `maxVersion` is ignored: following a forged version to
   * the end of the int32 range would leave no higher version for later updates.
   */
  refute(claim: PeerRecord): boolean {
    const isOlder = claim.version < this.record.version;
    if (isOlder || claim.version > this.#limits.maxVersion) return false;
    if (sameRecord(claim, this.record)) return false;
    this.#setVersion(claim.version + 1);
    return true;
  }

  /**
   * Raises our version so that the legacy peer `by` lists us again. Call it when `by` was sent our record at
   * `sentVersion`, but its member list still lacks us. In that case `by` must hold a tombstone for us at `sentVersion`
   * or higher. A tombstone's version is usually one above the deleted record's, so raising ours by two is enough. But
   * the tombstone may be for an earlier process whose clock was ahead, so the increment doubles on each attempt.
   *
   * The version stays within `maxVersionLead` of the version derived from the clock, or of the version of our last
   * update if that is higher. Returns whether our record is now newer than the record that was sent.
   */
  onUnlisted(by: string, sentVersion: number, now: number): boolean {
    if (sentVersion < this.record.version) return true;
    const clockVersion = this.#startVersion + Math.floor((now - this.#startMs) / 1_000);
    const most = Math.max(clockVersion, this.#writtenVersion) + this.#limits.maxVersionLead;
    const step = 2 * (this.#steps.get(by) ?? 1);
    const version = sentVersion + step;
    if (version > Math.min(most, MAX_VERSION_ON_WIRE)) return false;
    this.#steps.set(by, step);
    this.record = { ...this.record, version };
    return true;
  }

  /**
   * Called when the legacy peer `by` has this peer in its member list again, or is dead. Resets the version increment
   * for `by`, which `onUnlisted` doubles on each attempt to get listed.
   */
  onListed(by: string): void {
    this.#steps.delete(by);
  }

  #write(change: Partial<PeerRecord>): void {
    this.record = { ...this.record, ...change };
    this.#setVersion(Math.min(this.record.version + 1, MAX_VERSION_ON_WIRE));
  }

  #setVersion(version: number): void {
    this.#writtenVersion = version;
    this.record = { ...this.record, version };
  }
}
