// Streams the member list to admin clients: a snapshot, and then each change. A client can resume from a cursor.

import { create } from "@bufbuild/protobuf";
import { clearInterval, type MemberDetail, type Peer, setInterval } from "gossip/internal/peer.js";
import {
  type WatchMembersResponse,
  WatchMembersResponseSchema,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminLimits } from "../common/limits.js";
import { memberMessage } from "../common/messages.js";
import { WatchBuffer } from "../common/watch-buffer.js";
import { isSameMember } from "./member-messages.js";
import { inParts } from "./member-parts.js";

/** The size limit of one response. Larger snapshots and change sets are split into parts. */
const MAX_PART_BYTES = 262_144;

type Listing = Pick<Peer, "detail" | "details">;

/**
 * Supplies the `WatchMembers` streams. It tracks the member list through the peer's events. While clients are watching,
 * it also polls the list for changes that cause no event.
 */
export class MemberFeed {
  readonly #peer: Listing;
  readonly #refreshPeriodMs: number;
  /** The log of member changes that watching clients read. Each entry is the address of a member that changed. */
  readonly #log: WatchBuffer<string>;
  /** The state of each member as it was last reported to admin clients. */
  #known = new Map<string, MemberDetail>();
  #watchers = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    peer: Listing,
    epoch: string,
    limits: Pick<AdminLimits, "maxLoggedChanges" | "refreshPeriodMs">,
  ) {
    this.#peer = peer;
    this.#refreshPeriodMs = limits.refreshPeriodMs;
    this.#log = new WatchBuffer(epoch, limits.maxLoggedChanges);
  }

  /** Queues an update for admin clients if the member at `address` differs from its last reported state. */
  touch(address: string): void {
    const member = this.#peer.detail(address);
    const known = this.#known.get(address);
    if (isKnown(member, known)) return;
    if (member === undefined) this.#known.delete(address);
    else this.#known.set(address, member);
    this.#log.append(address);
  }

  /**
   * Compares the whole member list with the state last reported to admin clients, and queues an update for each
   * difference.
   */
  refresh(): void {
    const members = this.#peer.details();
    const known = this.#known;
    this.#known = new Map(members.map((member) => [member.address, member]));
    for (const member of members) {
      if (!isKnown(member, known.get(member.address))) this.#log.append(member.address);
      known.delete(member.address);
    }
    for (const address of known.keys()) this.#log.append(address);
  }

  /** Closes the feed. Open streams end after their clients have read the remaining changes. */
  close(): void {
    this.#log.close();
  }

  /**
   * Yields a snapshot of the member list, and then its changes until the client disconnects. The snapshot is skipped if
   * the stream can resume from `cursor`. `isPicked` filters the members.
   */
  async *watch(
    cursor: string,
    signal: AbortSignal,
    isPicked?: (member: MemberDetail) => boolean,
  ): AsyncGenerator<WatchMembersResponse> {
    const selection = new Selection(isPicked);
    this.#begin(signal);
    let position = this.#log.positionOf(cursor);
    while (!signal.aborted) {
      if (position === undefined || position < this.#log.begin) {
        position = this.#log.end;
        yield* this.#snapshot(selection, position);
      }
      await this.#log.reaches(position, signal);
      if (signal.aborted || (this.#log.isClosed && this.#log.end <= position)) return;
      if (position < this.#log.begin) continue;
      const addresses = new Set(this.#log.since(position));
      position = this.#log.end;
      yield* this.#changes(addresses, selection, position);
    }
  }

  #begin(signal: AbortSignal): void {
    // The member list is not polled while no client is watching, so catch up on changes that caused no event.
    this.refresh();
    this.#watchers += 1;
    this.#timer ??= setInterval(() => this.refresh(), this.#refreshPeriodMs);
    const end = (): void => {
      this.#watchers -= 1;
      if (this.#watchers > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
    };
    if (signal.aborted) end();
    else signal.addEventListener("abort", end, { once: true });
  }

  *#snapshot(selection: Selection, position: number): Generator<WatchMembersResponse> {
    const members = [...this.#known.values()].filter((member) => selection.takes(member));
    const parts = Array.from(inParts(members, MAX_PART_BYTES));
    for (const [index, part] of parts.entries()) {
      const last = index === parts.length - 1;
      const snapshot = { members: part.map(memberMessage), first: index === 0, last };
      yield create(WatchMembersResponseSchema, {
        kind: { case: "snapshot", value: snapshot },
        // Only the last response of a snapshot has a cursor, so a client that received only part of the snapshot has to
        // start again.
        cursor: last ? this.#log.cursorOf(position) : "",
      });
    }
  }

  *#changes(
    addresses: ReadonlySet<string>,
    selection: Selection,
    position: number,
  ): Generator<WatchMembersResponse> {
    const members: MemberDetail[] = [];
    const removed: string[] = [];
    for (const address of addresses) {
      const member = this.#known.get(address);
      if (member !== undefined && selection.takes(member)) members.push(member);
      else if (selection.drops(address)) removed.push(address);
    }
    if (members.length === 0 && removed.length === 0) return;
    const parts = Array.from(inParts(members, MAX_PART_BYTES));
    for (const [index, part] of parts.entries()) {
      const last = index === parts.length - 1;
      const changes = { members: part.map(memberMessage), removed: last ? removed : [] };
      yield create(WatchMembersResponseSchema, {
        kind: { case: "changes", value: changes },
        cursor: last ? this.#log.cursorOf(position) : "",
      });
    }
  }
}

/** Applies one client's filter, and remembers which members that client has been sent. */
class Selection {
  readonly #isPicked: ((member: MemberDetail) => boolean) | undefined;
  readonly #sentAddresses = new Set<string>();

  constructor(isPicked: ((member: MemberDetail) => boolean) | undefined) {
    this.#isPicked = isPicked;
  }

  takes(member: MemberDetail): boolean {
    if (this.#isPicked === undefined) return true;
    const isPicked = this.#isPicked(member);
    if (isPicked) this.#sentAddresses.add(member.address);
    return isPicked;
  }

  /**
   * Returns whether to notify the client that this member was removed or has stopped matching its filter. With a
   * filter, that is true only if the member was sent to the client. Without a filter it is always true, because a
   * client that resumed from a cursor may know any member.
   */
  drops(address: string): boolean {
    return this.#isPicked === undefined || this.#sentAddresses.delete(address);
  }
}

/**
 * Whether `known`, the state last reported to admin clients, matches the member's current state. Undefined stands for
 * an unlisted member.
 */
function isKnown(member: MemberDetail | undefined, known: MemberDetail | undefined): boolean {
  if (member === undefined || known === undefined) return member === known;
  return isSameMember(member, known);
}
