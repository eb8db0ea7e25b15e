// How a peer tells the others that it is leaving. `leaving.ts` tracks which of them have heard.

import type { NativeTiming } from "../base/native-timing.js";
import type { Probes } from "../detection/pending-probes.js";
import type { Prober } from "../detection/prober.js";
import type { LinkControl } from "../links/link-control.js";
import { isHung, type LinkTable } from "../links/link-table.js";
import type { MembershipTable } from "../membership/membership-table.js";
import { wholeRecord } from "../membership/own-member.js";
import type { PeerStatistics } from "../membership/peer-statistics.js";
import type { Newcomers } from "../updates/newcomers.js";
import type { Updates } from "../updates/updates.js";
import { type Leaving, leftLately } from "./leaving.js";
import type { WallClock } from "./wall-clock.js";

/** The dependencies of the announcement. */
export interface AnnouncementContext {
  readonly address: string;
  readonly control: LinkControl;
  readonly leaving: Leaving;
  readonly links: LinkTable;
  readonly newcomers: Newcomers;
  readonly peerStatistics: PeerStatistics;
  readonly prober: Prober;
  readonly probes: Probes;
  readonly table: MembershipTable;
  readonly timing: NativeTiming;
  readonly updates: Updates;
  readonly wallClock: WallClock;
}

/** Writes the record of our leave, and sends it on every link. */
export function announceLeave(context: AnnouncementContext, now: number): void {
  const { leaving, links, prober, probes, table, timing, updates, wallClock } = context;
  updates.tell({ ...table.own, status: "left", expiresAt: wallClock.expiry(now) }, now);
  // Every linked peer hears why its link ends, neighbour or not. A newcomer may list us before we list it, and so may a
  // member that we hold as failed.
  const told = links.readyAddresses().filter((address) => isPresent(context, address));
  updates.flushTo(links.readyAddresses(), now);
  leaving.begin(told, probes.nextSeq(), now + timing.leaveTimeoutMs);
  for (const address of told) {
    const link = links.to(address);
    // A link that brings nothing back may deliver nothing either.
    if (link === undefined || isHung(link)) announceOverNewLinks(context, [address], now);
    // Its ack shows that the announcement before it has arrived.
    else prober.probe(address, false, now);
  }
  leaving.endIfTold();
}

/** Opens a link to each of these members, and reports our leave and the recent ones of others. */
export function announceOverNewLinks(
  { address: own, control, peerStatistics, prober, table }: AnnouncementContext,
  addresses: readonly string[],
  now: number,
): void {
  const others = table.records().filter(({ address }) => address !== own);
  const changedAtMs = (address: string) => peerStatistics.of(address).changedAtMs;
  const records = [...leftLately(others, changedAtMs, now), table.own].map(wholeRecord);
  for (const address of addresses) {
    const link = control.open(address, { type: "other" }, false, now);
    control.send(link, { type: "rumors", records, first: false, unconfirmed: false });
    prober.probeOver(link, address, false, now);
  }
}

/** Whether a process is at the other end of our link to that member, as far as we know. */
function isPresent({ table, newcomers, links }: AnnouncementContext, address: string): boolean {
  const status = (table.get(address)?.record ?? newcomers.leftLately(address))?.status ?? "live";
  return status === "live" || (status === "failed" && links.readyTo(address) !== undefined);
}
