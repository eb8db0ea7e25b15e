// Follows the primary's log of messages from the agent's first subscriber on, so that a later subscription needs no
// round trip to take effect. Its requests also tell the primary that the agent's blocked clients are still there, and
// show the agent when the primary has forgotten them.
//
// Invariant: the entries are delivered once and in order, or else `onLost` is called.

import type { Environment } from "../../transport/host/environment.js";
import { UNIT } from "../core/batch-format.js";
import { unpack } from "../core/packing.js";
import { SILENT_AGENT_MS } from "../core/primary/agents.js";
import { CONFIRMED_BYTES, KEPT_SECONDS } from "../core/primary/event-log.js";
import type { PrimaryLink } from "./primary-link.js";
import { SharedRuns } from "./shared-runs.js";

const RETRY_MS = 1_000;
/**
 * After this long without an answer, the log is about to drop entries, so the subscribers are closed at once. At the
 * heal, a client such as Celery would reset its other connections just as they pop a job.
 */
const GIVE_UP_MS = 1_000 * KEPT_SECONDS - SILENT_AGENT_MS / 3;

export interface FollowerHost {
  readonly link: PrimaryLink;
  readonly environment: Environment;
  hasSubscribers(): boolean;
  hasWaiters(): boolean;
  onEntry(entry: string): void;
  onLost(): void;
}

export class EventFollower {
  readonly #host: FollowerHost;
  /** The log's id, and the number of the last delivered entry. */
  #position: { id: string; last: number } | undefined;
  /** The bytes of the entries that were delivered since the primary was last told the position. */
  #unconfirmedBytes = 0;
  readonly #fetches = new SharedRuns(async () => {
    if (this.#isStopped) return;
    this.#cancelGiveUp = this.#host.environment.setTimer(() => this.#giveUp(), GIVE_UP_MS);
    while (!this.#isStopped) {
      try {
        await this.#fetchAll();
        this.#cancelGiveUp();
        return this.keepAlive();
      } catch {
        await this.#pause();
      }
    }
  });
  #cancelGiveUp = (): void => {};
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  constructor(host: FollowerHost) {
    this.#host = host;
  }

  get isFollowing(): boolean {
    return this.#position !== undefined || this.#host.hasSubscribers();
  }

  /** Whether the entries up to this number have been delivered. */
  hasReached(number: number): boolean {
    return this.#position === undefined || this.#position.last >= number;
  }

  /** Resolves when all entries from before the call have been delivered, however long an outage lasts. */
  catchUp(): Promise<void> {
    return this.#fetches.join();
  }

  catchUpSoon(): void {
    if (!this.#isStopped) void this.catchUp();
  }

  /** Reports to the primary regularly, as long as there are subscribers or blocked clients. */
  keepAlive(): void {
    const host = this.#host;
    const isNeeded = this.isFollowing || host.hasWaiters();
    if (this.#isStopped || !isNeeded || this.#cancelTimer !== undefined) return;
    this.#cancelTimer = host.environment.setTimer(() => {
      this.#cancelTimer = undefined;
      this.catchUpSoon();
    }, SILENT_AGENT_MS / 4);
  }

  /** Takes an entry that the primary has signalled. */
  onEntry(id: string, number: number, entry: string): void {
    const position = this.#position;
    if (position?.id !== id || number > position.last + 1) return this.catchUpSoon();
    if (number <= position.last) return;
    position.last = number;
    this.#host.onEntry(entry);
    this.#unconfirmedBytes += entry.length;
    if (this.#unconfirmedBytes > CONFIRMED_BYTES) this.catchUpSoon();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
    this.#cancelGiveUp();
  }

  #giveUp(): void {
    if (this.#position === undefined) return;
    this.#position = undefined;
    this.#host.onLost();
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#host.environment.setTimer(resolve, RETRY_MS));
  }

  async #fetchAll(): Promise<void> {
    const { link } = this.#host;
    if (!this.isFollowing) return void (await link.ask(UNIT.follow, []));
    for (let goal = Infinity; (this.#position?.last ?? -1) < goal;) {
      const asked = this.#position;
      const words = asked === undefined ? ["0"] : [String(asked.last), asked.id];
      this.#unconfirmedBytes = 0;
      // A first request may have to create the log.
      const answer = await link.ask(UNIT.follow, words, !asked?.id);
      if (asked !== undefined && this.#position === undefined) continue;
      const [id = "", end, after, ...entries] = unpack(answer);
      this.#moveTo(id, Number(after));
      for (const [index, entry] of entries.entries())
        this.onEntry(id, Number(after) + 1 + index, entry);
      if (id !== "") goal = Math.min(goal, Number(end));
    }
  }

  /** Moves the position to entry `after` of the log `id`. The primary's next entries follow that entry. */
  #moveTo(id: string, after: number): void {
    const position = this.#position;
    if (position?.id === id && after <= position.last) return;
    this.#position = { id, last: after };
    if (position !== undefined) this.#host.onLost();
  }
}
