// Tracks the features that each member supports. A peer announces its capabilities under a reserved metadata key.

import {
  CAPABILITIES,
  OWN_CAPABILITIES,
  REQUIRED_CAPABILITIES,
} from "../../../base/core/capabilities.js";
import type { Limits } from "../../../base/core/limits.js";
import type { PeerInfo } from "../../../base/core/members/record.js";
import { CAPABILITIES_KEY } from "./availability.js";
import type { MemberRecord } from "./member-record.js";
import type { MembershipTable, TableChange } from "./membership-table.js";

/**
 * The size of the largest cluster in which every pair of members may be linked directly to replicate the registry. That
 * also requires all members to announce the `directLinks` capability.
 */
export const MAX_DIRECT_MEMBERS = 32;

/** A live member, as the layers above membership see it. */
export interface LiveMember {
  /** The start time of the member's process. It increases with each restart. */
  readonly generation: number;
  /** The member's optional protocol features, as a sum of {@link CAPABILITIES} flags. */
  readonly capabilities: number;
}

/**
 * Whether `maxInboundConnections` is high enough that a direct registry link from every member still leaves connections
 * free for joining peers.
 */
export function hasRoomForDirectLinks(limits: Limits): boolean {
  return limits.maxInboundConnections >= 2 * MAX_DIRECT_MEMBERS;
}

/** Returns `info` with a metadata key added that lists this peer's capabilities. */
export function withCapabilities(info: PeerInfo, limits: Limits): PeerInfo {
  const withheld = hasRoomForDirectLinks(limits) ? 0 : CAPABILITIES.directLinks;
  const metadata = { ...info.metadata, [CAPABILITIES_KEY]: `${OWN_CAPABILITIES - withheld}` };
  return { ...info, metadata };
}

/** Tracks which protocol features each member in the membership table supports. */
export class MemberCapabilities {
  readonly #table: MembershipTable;
  #live: ReadonlyMap<string, LiveMember> | undefined;

  constructor(table: MembershipTable) {
    this.#table = table;
  }

  /** A member's capabilities, or 0 if the address is not a live member. */
  of(address: string): number {
    if (address === this.#table.own.address) return OWN_CAPABILITIES;
    if (this.#live !== undefined) return this.#live.get(address)?.capabilities ?? 0;
    const record = this.#table.live(address)?.record;
    return record === undefined ? 0 : announcedIn(record);
  }

  /** The other live members. A new map is returned after a member joins, dies, restarts or changes its capabilities. */
  live(): ReadonlyMap<string, LiveMember> {
    if (this.#live !== undefined) return this.#live;
    const live = new Map<string, LiveMember>();
    for (const { address, record } of this.#table.entries()) {
      if (address === this.#table.own.address || this.#table.live(address) === undefined) continue;
      live.set(address, { generation: record.generation, capabilities: announcedIn(record) });
    }
    this.#live = live;
    return live;
  }

  onChange({ before, after, wasListed, isListed }: TableChange): void {
    const isSameBoot = wasListed === isListed && before?.generation === after?.generation;
    if (!isSameBoot || (after && announcedIn(after)) !== (before && announcedIn(before)))
      this.#live = undefined;
  }
}

/** A record without a valid value stands for a member that has only the required capabilities. */
function announcedIn({ metadata }: MemberRecord): number {
  const value = metadata.get(CAPABILITIES_KEY)?.value;
  return typeof value === "string" && /^[1-9]\d{0,8}$/.test(value)
    ? Number(value)
    : REQUIRED_CAPABILITIES;
}
