// Corrects a legacy peer that still lists dead peers of this library. A legacy peer detects only the failures of peers
// that it dials, and never redials one that it deleted. A peer that left, restarted and then crashed would stay on its
// list for ever. So we send it that peer's deleted record, but only if it lists the peer: it would ping an unknown
// address and wait for it.

import { LEGACY_VERSION_END, mayBeLegacy } from "../../base/core/legacy-versions.js";
import type { Limits } from "../../base/core/limits.js";
import { MAX_VERSION_ON_WIRE, type PeerRecord } from "../../base/core/record.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { LegacyTable } from "./legacy-table.js";
import type { Natives } from "./natives.js";

export interface DeadCorrectionsContext {
  readonly members: LegacyTable;
  readonly natives: Natives | undefined;
  readonly limits: Pick<Limits, "maxDeadMembers">;
}

export class DeadCorrections {
  readonly #context: DeadCorrectionsContext;
  /** For each dead peer that did not answer a dial, the highest version known to be outdated. */
  readonly #absent = new Map<string, number>();

  constructor(context: DeadCorrectionsContext) {
    this.#context = context;
  }

  /** Notes a failed dial to an address that is listed as live at `version`. Returns whether that is news. */
  onAbsent(address: string, version: number): boolean {
    const held = this.#deadVersion(address);
    if (held === undefined || this.isOutdated({ address, version })) return false;
    this.#absent.delete(address);
    this.#absent.set(address, version);
    const [oldest = address] = this.#absent.keys();
    if (this.#absent.size > this.#context.limits.maxDeadMembers) this.#absent.delete(oldest);
    return true;
  }

  onPresent(address: string): void {
    this.#absent.delete(address);
  }

  /** Whether the record's owner is a peer of this library that has left or failed since it wrote the record. */
  isOutdated({ address, version }: Pick<PeerRecord, "address" | "version">): boolean {
    const held = this.#deadVersion(address);
    return held !== undefined && version <= Math.max(held, this.#absent.get(address) ?? -1);
  }

  /** The deletions to send to the legacy peer at `address`, for the dead peers among those that it lists. */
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

  /**
   * The highest outdated version of a dead peer of this library; -1 if a dial must confirm its death; undefined for any
   * other address.
   */
  #deadVersion(address: string): number | undefined {
    const { members, natives } = this.#context;
    const entry = members.get(address);
    return natives?.deadVersion(address) ?? (entry && deadVersionOf(entry));
  }
}

function deadVersionOf({ claim, status, ceiling }: MemberEntry): number | undefined {
  // If a legacy peer replaced a peer of this library, the ceiling is the last version of that peer.
  if (mayBeLegacy(claim.record)) return ceiling < LEGACY_VERSION_END ? undefined : ceiling;
  if (status === "live") return undefined;
  // One unanswered call marks a member as failed, but only a second one is reported to others.
  return status === "left" ? claim.record.version : -1;
}
