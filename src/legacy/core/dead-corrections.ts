// Makes legacy peers remove dead native peers (peers that run this library) from their lists. A legacy peer detects the
// failure only of peers that it dials, and never redials a peer that it has deleted. So a native peer that left,
// restarted and then crashed would stay on the list for ever.
//
// We therefore send the legacy peer a tombstone for the dead peer. We do so only if the legacy peer lists that address,
// because a record for an unknown address would make it ping the address and wait for the answer.

import type { Limits } from "../../base/core/limits.js";
import { LEGACY_VERSION_END, mayBeLegacy } from "../../base/core/members/legacy-versions.js";
import { MAX_VERSION_ON_WIRE, type PeerRecord } from "../../base/core/members/record.js";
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
  /**
   * For each dead peer that did not answer a dial: the version up to which its records are known to be stale, even if
   * they show it as live.
   */
  readonly #absent = new Map<string, number>();

  constructor(context: DeadCorrectionsContext) {
    this.#context = context;
  }

  /**
   * Records that a dial to the dead peer at `address` has failed, while another peer still lists it as live at
   * `version`. Records up to that version then count as stale. Returns true if `version` was not already known to be
   * stale.
   */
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

  /**
   * Whether the record is stale: it belongs to a peer that runs this library, and that peer has left or failed since
   * writing the record.
   */
  isOutdated({ address, version }: Pick<PeerRecord, "address" | "version">): boolean {
    const held = this.#deadVersion(address);
    return held !== undefined && version <= Math.max(held, this.#absent.get(address) ?? -1);
  }

  /**
   * Returns the tombstones to send to the legacy peer at `address`, whose member list is `listed`. There is one
   * tombstone for each native peer that is known to be dead, but that the list shows as live.
   */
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
   * Returns the version up to which records of the dead peer at `address` are known to be stale. Returns -1 if the
   * peer's death must first be confirmed by a failed dial. Returns undefined unless the address belongs to a dead peer
   * that ran this library.
   */
  #deadVersion(address: string): number | undefined {
    const { members, natives } = this.#context;
    const entry = members.get(address);
    return natives?.deadVersion(address) ?? (entry && deadVersionOf(entry));
  }
}

function deadVersionOf({ claim, status, ceiling }: MemberEntry): number | undefined {
  // A legacy peer may have taken over this address from a peer of this library. In that case `ceiling` is the earlier
  // peer's last version, so records up to that version are stale.
  if (mayBeLegacy(claim.record)) return ceiling < LEGACY_VERSION_END ? undefined : ceiling;
  if (status === "live") return undefined;
  // A member that left is known to be dead. For a failed member, return -1: a single unanswered call marks it as failed
  // locally, so the failure is reported to legacy peers only after a further dial has failed too.
  return status === "left" ? claim.record.version : -1;
}
