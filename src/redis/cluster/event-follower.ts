// Follows the primary's log of messages while the agent has subscribers. Its requests also tell the primary that the
// agent's blocked clients are still there, and show the agent when the primary has forgotten them.
//
// Invariant: the entries are delivered once and in order, or else `onLost` is called.

import type { Environment } from "../../transport/host/environment.js";
import { UNIT } from "../core/batch-format.js";
import { unpack } from "../core/packing.js";
import { SILENT_AGENT_MS } from "../core/primary/agents.js";
import { CONFIRMED_BYTES } from "../core/primary/event-log.js";
import type { PrimaryLink } from "./primary-link.js";
import { SharedRuns } from "./shared-runs.js";

const RETRY_MS = 1_000;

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
  readonly #fetches = new SharedRuns(() => {
    const fetched = this.#fetchAll();
    fetched.then(
      () => this.keepAlive(),
      () => this.#catchUpAfter(RETRY_MS),
    );
    return fetched;
  });
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  constructor(host: FollowerHost) {
    this.#host = host;
  }

  /** Resolves when all entries from before the call have been delivered. It rejects with an `ErrorReply`. */
  catchUp(): Promise<void> {
    return this.#fetches.join();
  }

  catchUpSoon(): void {
    if (!this.#isStopped) void this.catchUp();
  }

  /** Reports to the primary regularly, as long as there are subscribers or blocked clients. */
  keepAlive(): void {
    if (this.#cancelTimer === undefined) this.#catchUpAfter(SILENT_AGENT_MS / 4);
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
  }

  #catchUpAfter(delayMs: number): void {
    const host = this.#host;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const isNeeded = this.#position !== undefined || host.hasSubscribers() || host.hasWaiters();
    if (this.#isStopped || !isNeeded) return;
    this.#cancelTimer = host.environment.setTimer(() => {
      this.#cancelTimer = undefined;
      this.catchUpSoon();
    }, delayMs);
  }

  async #fetchAll(): Promise<void> {
    const { link, hasSubscribers } = this.#host;
    if (!hasSubscribers()) {
      this.#position = undefined;
      return void (await link.ask(UNIT.follow, []));
    }
    for (let goal = Infinity; (this.#position?.last ?? -1) < goal;) {
      const asked = this.#position;
      const words = asked === undefined ? ["0"] : [String(asked.last), asked.id];
      this.#unconfirmedBytes = 0;
      // A first request may have to create the log.
      const answer = await link.ask(UNIT.follow, words, !asked?.id);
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
