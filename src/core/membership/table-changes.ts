// Reacts to changes of the table: updates the member's links, newcomer state and watchers, and tells the
// application.

import type { Detector } from "../detection/detector.js";
import type { Prober } from "../detection/prober.js";
import type { FormerMembers } from "../discovery/former-members.js";
import type { SeedDials } from "../discovery/seed-dials.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkTable } from "../links/link-table.js";
import type { Leaving } from "../self/leaving.js";
import type { WallClock } from "../self/wall-clock.js";
import type { Newcomers } from "../updates/newcomers.js";
import type { Updates } from "../updates/updates.js";
import type { MemberCapabilities } from "./capabilities.js";
import type { MemberEvents } from "./member-events.js";
import { deadRecord, type MemberRecord } from "./member-record.js";
import { isMember } from "./member-views.js";
import type { MembershipTable, TableChange } from "./membership-table.js";
import type { PeerStatistics } from "./peer-statistics.js";

/** The parts that react to table changes. */
export interface TableChangesContext {
  readonly address: string;
  readonly observer: { onTableChange?(change: TableChange): void } | undefined;
  readonly table: MembershipTable;
  readonly capabilities: MemberCapabilities;
  readonly former: FormerMembers;
  readonly peerStatistics: PeerStatistics;
  /** Undefined while the table is being constructed. */
  readonly detector: Detector | undefined;
  readonly memberEvents: MemberEvents;
  readonly control: LinkControl;
  readonly links: LinkTable;
  readonly leaving: Leaving;
  readonly seeds: SeedDials;
  readonly newcomers: Newcomers;
  readonly updates: Updates;
  readonly wallClock: WallClock;
  readonly prober: Prober;
  now: number;
}

/** Passes each change on to the parts that it affects. */
export class TableChanges {
  readonly #parts: TableChangesContext;

  constructor(parts: TableChangesContext) {
    this.#parts = parts;
  }

  onChange(change: TableChange): void {
    const { address, before, after, wasListed, isListed } = change;
    this.#parts.observer?.onTableChange?.(change);
    if (after !== undefined) this.#parts.former.delete(address);
    if (after === undefined && before !== undefined) this.#onForgotten(before);
    this.#parts.peerStatistics.onChange(
      address,
      isMember(before),
      isMember(after),
      this.#parts.now,
    );
    if (address === this.#parts.address) return;
    this.#parts.capabilities.onChange(change);
    this.#parts.detector?.onRecordChanged(address, isListed, this.#parts.now);
    this.#parts.memberEvents.onChange(change);
    // Others may report a restart that did not happen, so probe the link to the earlier boot instead of closing it.
    if (after !== undefined && before !== undefined && after.generation > before.generation)
      this.#parts.prober.probeIfLinked(address, this.#parts.now);
    if (after?.status !== "live") this.#parts.leaving.onDead(address);
    if (after !== undefined && wasListed && !isListed) this.#onDead(after);
  }

  /** We keep dialling a failed member that once answered us until it expires, however many others are dead. */
  #onForgotten({ address, status, expiresAt }: MemberRecord): void {
    const { former, peerStatistics, wallClock, now } = this.#parts;
    const remainingMs = wallClock.untilMinuteMs(expiresAt, now);
    const hasAnswered = peerStatistics.of(address).roundTripMs !== undefined;
    if (status === "failed" && remainingMs > 0 && hasAnswered)
      former.add({ address, remainingMs }, now);
  }

  #onDead(record: MemberRecord): void {
    const { address, status } = record;
    this.#parts.seeds.hurry(this.#parts.now);
    this.#parts.newcomers.onDead(record, this.#parts.now);
    // Tell the member on any remaining link, then stop using that link: if the member comes back, a fresh link will not
    // wait behind this one's backlog. A member that leaves closes its own links.
    const link = this.#parts.links.to(address);
    if (link === undefined || status === "left") return;
    const entry = this.#parts.table.get(address);
    if (entry !== undefined) this.#parts.updates.tellEntry(link, entry);
    if (link.isOutbound) this.#parts.control.close(link, status);
  }

  /** Declares a failure, or, where most watchers have not agreed, lets it wait as a failure report. */
  declareFailed(address: string, reason: string, isAgreed: boolean, now: number): void {
    const entry = this.#parts.table.live(address);
    if (entry === undefined) return;
    const expiresAt = this.#parts.wallClock.expiry(now, entry.isUnproven);
    const record = deadRecord(entry.record, "failed", expiresAt);
    if (!isAgreed) return this.#parts.updates.reportFailure(record, reason, now);
    this.#parts.updates.tell(record, now, reason);
    this.#parts.table.forgetExcess();
  }
}
