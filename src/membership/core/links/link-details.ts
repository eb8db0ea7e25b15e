// Describes a peer's links: where each leads, and how well it answers.

import type { MembershipTable } from "../table/membership-table.js";
import type { PeerStatistics } from "../table/peer-statistics.js";
import type { LinkTable } from "./link-table.js";

/** An open link, as the peer at one end reports it. */
export interface LinkDetail {
  /** The address of the peer at the other end. */
  readonly address: string;
  /** Whether the reporting peer opened the link. */
  readonly isOutbound: boolean;
  /** Whether the two peers are neighbours in the overlay, and so watch each other for failure. */
  readonly isNeighbour: boolean;
  /** The latest round-trip time to the other end; undefined before the first answer. */
  readonly roundTripMs: number | undefined;
  /** The time since the link last received anything. */
  readonly silentForMs: number;
  /** Whether the latest probe was answered in time; undefined before the first. */
  readonly isLatestProbeTimely: boolean | undefined;
}

/** Describes the links that are ready, sorted by address. */
export function linkDetails(
  links: LinkTable,
  table: MembershipTable,
  peerStatistics: PeerStatistics,
  now: number,
): readonly LinkDetail[] {
  const neighbours = table.neighbours();
  const details: LinkDetail[] = [];
  for (const { address, isOutbound, isReady, heardAtMs } of links.values()) {
    if (!isReady || address === undefined) continue;
    const { roundTripMs, isLatestTimely } = peerStatistics.of(address);
    details.push({
      address,
      isOutbound,
      isNeighbour: neighbours.has(address),
      roundTripMs,
      silentForMs: now - heardAtMs,
      isLatestProbeTimely: isLatestTimely,
    });
  }
  return details.sort((a, b) => (a.address < b.address ? -1 : 1));
}

/**
 * How a link ended if the other side ended it without a goodbye, as a crash does: `sudden` if the link had worked until
 * then, and `late` if it had missed a probe.
 */
export type Breakage = "sudden" | "late";

/** A link whose other end has sent its hello. */
export interface ReadyLink {
  readonly linkId: number;
  readonly address: string;
  /** The random ID of the remote process. */
  readonly process: number;
  readonly capabilities: number;
}
