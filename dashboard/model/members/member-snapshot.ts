// The member list from the agent's stream. Changes are batched, so that a thousand simultaneous ones cause one render.

import { computed, signal } from "@preact/signals";
import type { WatchMembersResponse } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { FLUSH_PERIOD_MS } from "../common/limits.js";
import { withDistinctTitles } from "./distinct-titles.js";
import { type MemberView, memberView } from "./member-view.js";
import { namePartsOf } from "./name-parts.js";
import { STATUSES, type Status } from "./status.js";

/** The displayed members, keyed by address. */
export type MembershipTable = ReadonlyMap<string, MemberView>;

/** The members that the page shows; undefined until the first snapshot is complete. */
export const table = signal<MembershipTable | undefined>(undefined);

/** The member that is the agent itself. */
export const self = computed(() => {
  for (const member of table.value?.values() ?? []) if (member.isSelf) return member;
  return undefined;
});

/** Each member's display name, split into parts so that the dashboard can shorten it. */
export const nameParts = computed(() =>
  namePartsOf(Array.from(table.value?.values() ?? [], ({ title }) => title)),
);

/** How many members there are of each status. */
export type StatusCounts = Readonly<Record<Status, number>>;

/** Counts members by their status. */
export function countStatuses(members: Iterable<MemberView>): StatusCounts {
  const counts: Record<Status, number> = { live: 0, suspected: 0, failed: 0, left: 0 };
  for (const member of members) counts[member.status]++;
  return counts;
}

/** How many members there are in all. */
export function total(counts: StatusCounts): number {
  return STATUSES.reduce((sum, status) => sum + counts[status], 0);
}

/** Assembles the member list. A snapshot takes effect only once it is complete. */
export class MemberSnapshotBuilder {
  #members = new Map<string, MemberView>();
  #snapshot: Map<string, MemberView> | undefined;

  /** Applies one response. */
  apply(answer: WatchMembersResponse): void {
    switch (answer.kind.case) {
      case "snapshot": {
        const { members, first, last } = answer.kind.value;
        if (first || this.#snapshot === undefined) this.#snapshot = new Map();
        for (const member of members) this.#snapshot.set(member.address, memberView(member));
        if (!last) return;
        this.#members = this.#snapshot;
        this.#snapshot = undefined;
        return;
      }
      case "changes": {
        const { members, removed } = answer.kind.value;
        for (const address of removed) this.#members.delete(address);
        for (const member of members) this.#members.set(member.address, memberView(member));
        return;
      }
      case undefined:
        // A response kind from a newer agent, which this page cannot show.
        return;
      default:
        answer.kind satisfies never;
    }
  }

  /** Whether a snapshot has started and is not complete yet. */
  get isPartial(): boolean {
    return this.#snapshot !== undefined;
  }

  /** Returns a copy of the member list, because consumers detect changes by object identity. */
  members(): MembershipTable {
    return withDistinctTitles(this.#members);
  }
}

/** Applies responses, and updates the table at most once per {@link FLUSH_PERIOD_MS}. */
export class MemberSnapshotFeed {
  readonly #builder = new MemberSnapshotBuilder();
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Applies one response, and schedules an update. */
  take(answer: WatchMembersResponse): void {
    this.#builder.apply(answer);
    if (this.#builder.isPartial || this.#timer !== undefined) return;
    const isFirst = table.value === undefined;
    this.#timer = setTimeout(() => this.#show(), isFirst ? 0 : FLUSH_PERIOD_MS);
  }

  #show(): void {
    this.#timer = undefined;
    table.value = this.#builder.members();
  }
}
