// Corrects a legacy peer that still lists dead peers of our kind. A legacy peer detects only the failures of
// peers that it dials, and never redials one that it deleted. A peer that left, restarted and then crashed
// would stay on its list for ever. So we send it that peer's deleted record, but only if it lists the peer: it
// would ping an unknown address and wait for it.

import { LEGACY_VERSION_END, mayBeLegacy } from "../base/legacy-versions.js";
import type { Limits } from "../base/limits.js";
import { MAX_VERSION_ON_WIRE, type PeerRecord } from "../base/record.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { MemberTable } from "./legacy-table.js";
import type { Natives } from "./natives.js";

/** What corrections are made from. */
export interface DeadCorrectionsContext {
  readonly members: MemberTable;
  readonly natives: Natives | undefined;
  readonly limits: Pick<Limits, "maxDeadMembers">;
}

/** Finds what a legacy peer has to be told. */
export class DeadCorrections {
  readonly #context: DeadCorrectionsContext;
  /** Addresses of our kind where nobody answered, by the version that is out of date since then. */
  readonly #absent = new Map<string, number>();

  constructor(context: DeadCorrectionsContext) {
    this.#context = context;
  }

  /**
   * Nobody answered at that address, of which a live record of that version is told. Returns whether
   * legacy peers have to be told something new.
   */
  onAbsent(address: string, version: number): boolean {
    const held = this.#deadVersion(address);
    if (held === undefined || version <= Math.max(held, this.#absentVersion(address))) return false;
    this.#absent.delete(address);
    this.#absent.set(address, version);
    const [oldest = address] = this.#absent.keys();
    if (this.#absent.size > this.#context.limits.maxDeadMembers) this.#absent.delete(oldest);
    return true;
  }

  /** Somebody answers at that address again. */
  onPresent(address: string): void {
    this.#absent.delete(address);
  }

  /** True for a record of a peer of our kind that left or failed since it was written. */
  isOutdated({ address, version }: PeerRecord): boolean {
    const held = this.#deadVersion(address);
    return held !== undefined && version <= Math.max(held, this.#absentVersion(address));
  }

  /** The deleted records that end what the legacy peer at `address` lists of those that are dead. */
  of(listed: readonly PeerRecord[], address: string): PeerRecord[] {
    const wrong = listed.filter(
      (record) =>
        !record.deleted &&
        record.address !== address &&
        !mayBeLegacy(record) &&
        record.version < MAX_VERSION_ON_WIRE &&
        this.isOutdated(record),
    );
    return wrong.map((record) => ({ ...record, version: record.version + 1, deleted: true }));
  }

  #absentVersion(address: string): number {
    return this.#absent.get(address) ?? -1;
  }

  /**
   * Up to which version records of a peer of our kind are out of date, since it is dead; -1 where only a
   * dial shows that; undefined for all others.
   */
  #deadVersion(address: string): number | undefined {
    const { members, natives } = this.#context;
    const entry = members.get(address);
    return natives?.deadVersion(address) ?? (entry && deadVersionOf(entry));
  }
}

function deadVersionOf({ claim, status, ceiling }: MemberEntry): number | undefined {
  // A legacy peer that was started where one of our kind had been: what was held before is the ceiling.
  if (mayBeLegacy(claim.record)) return ceiling < LEGACY_VERSION_END ? undefined : ceiling;
  if (status === "live") return undefined;
  // By the legacy rule one call without an answer is a failure: only a second one is told to others.
  return status === "left" ? claim.record.version : -1;
}
