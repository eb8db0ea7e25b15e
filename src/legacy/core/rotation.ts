// Chooses the next member to exchange with. Members that were never contacted come first, and then the least recently
// contacted. No sorting is needed, because a Map keeps its insertion order.

import type { SharedPeers } from "./shared-peers.js";

export class Rotation {
  /** The time of each member's last answer, oldest first. */
  readonly #contacts = new Map<string, number>();
  /** The members that have never been contacted. */
  readonly #neverContacted = new Set<string>();
  readonly #base: BaseRotation | undefined;

  /**
   * `base` is an initial member list that simulated peers share. Its members count as contacted long ago, and are
   * chosen in list order, starting with the member after this peer's address, `own`.
   */
  constructor(base?: SharedPeers, own?: string) {
    this.#base = base === undefined ? undefined : new BaseRotation(base, own ?? "");
  }

  /** Adds a member that was never contacted. It is chosen before all contacted members. */
  addUntouched(address: string): void {
    if (!this.#contacts.has(address)) this.#neverContacted.add(address);
  }

  /** Records that the member answered our call, which moves it to the end of the round-robin order. */
  touch(address: string, now: number): void {
    this.#base?.skip(address);
    this.#neverContacted.delete(address);
    this.#contacts.delete(address);
    this.#contacts.set(address, now);
  }

  remove(address: string): void {
    this.#base?.skip(address);
    this.#neverContacted.delete(address);
    this.#contacts.delete(address);
  }

  lastContactMs(address: string): number | undefined {
    return this.#contacts.get(address);
  }

  /**
   * Returns the least recently contacted member for which `isBusy` is false. Members that were never contacted come
   * first.
   */
  next(isBusy: (address: string) => boolean): string | undefined {
    for (const address of this.#neverContacted) if (!isBusy(address)) return address;
    const fromBase = this.#base?.next(isBusy);
    if (fromBase !== undefined) return fromBase;
    for (const address of this.#contacts.keys()) if (!isBusy(address)) return address;
    return undefined;
  }
}

/**
 * Iterates over the initial member list that simulated peers share, skipping the members that have been contacted or
 * removed since.
 */
class BaseRotation {
  readonly #base: SharedPeers;
  readonly #start: number;
  readonly #skipped = new Set<string>();
  #cursor = 0;

  constructor(base: SharedPeers, own: string) {
    this.#base = base;
    this.#start = base.records.findIndex((record) => record.address === own) + 1;
    this.#skipped.add(own);
  }

  skip(address: string): void {
    if (this.#base.entries.has(address)) this.#skipped.add(address);
  }

  next(isBusy: (address: string) => boolean): string | undefined {
    const { records } = this.#base;
    while (this.#cursor < records.length && this.#isSkipped(this.#cursor)) this.#cursor += 1;
    for (let cursor = this.#cursor; cursor < records.length; cursor += 1) {
      const address = this.#at(cursor);
      if (!this.#isSkipped(cursor) && !isBusy(address)) return address;
    }
    return undefined;
  }

  #isSkipped(cursor: number): boolean {
    return this.#skipped.has(this.#at(cursor));
  }

  #at(cursor: number): string {
    const { records } = this.#base;
    return records[(this.#start + cursor) % records.length]?.address ?? "";
  }
}
