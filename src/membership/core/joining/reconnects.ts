// Heals partitions by periodically dialling failed members, and the members that this peer knew before it restarted.

import { randomIndex } from "../../../base/core/random.js";
import { CANDIDATE_BACKOFF, DEAD_BACKOFF } from "../../../base/core/timing/shared-timing.js";
import type { LocalHealth } from "../detection/local-health.js";
import type { Exchanges } from "../exchanges/exchanges.js";
import type { LinkControl } from "../links/link-control.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import { isMember } from "../table/member-views.js";
import { FULL_MESH_MEMBERS, NeighbourSearch } from "../table/rings.js";

/**
 * How many of the most recently failed members are dialled by their watchers in every reconnect period, if more members
 * than that have failed. After a network split, these members are on the other side of it.
 */
const RECENTLY_LOST = 4;

export interface ReconnectsContext
  extends ModuleContext<"table" | "wallClock" | "peerStatistics" | "dials" | "former" | "links"> {
  readonly control: LinkControl;
  readonly health: LocalHealth;
  readonly exchanges: Exchanges;
}

/** Dials failed members, members known from before a restart, and the other addresses in the dial queue. */
export class Reconnects implements Module {
  readonly #context: ReconnectsContext;
  #atMs: number;

  readonly facts: FactHandlers = {
    "dial-ended": ({ address, purpose }, now) => {
      if (purpose.type !== "dial") return;
      const { table, dials, former } = this.#context;
      const isKnown = isMember(table.get(address)?.record) || former.has(address);
      dials.end(address);
      dials.rest(address, isKnown ? DEAD_BACKOFF : CANDIDATE_BACKOFF, now);
    },
  };

  constructor(context: ReconnectsContext, now: number) {
    this.#context = context;
    this.#atMs = now + context.random() * context.timing.reconnectPeriodMs;
    this.#dialFormerMembers(now);
  }

  nextAtMs(now: number): number {
    const { table, former, dials } = this.#context;
    const dialAtMs = dials.nextAtMs(now) ?? Number.POSITIVE_INFINITY;
    // `#atMs`, the time of the next reconnect attempt, may be long past when the first member dies, because no timer is
    // set while there is nobody to reconnect to. Clamp it to `now`, so that an overdue timer is not mistaken for a
    // stall.
    return table.deadCount + former.size > 0
      ? Math.min(dialAtMs, Math.max(now, this.#atMs))
      : dialAtMs;
  }

  onTimeout(now: number): void {
    if (now >= this.#atMs) this.#onReconnectPeriod(now);
    this.#dial(now);
  }

  /**
   * Drops expired tombstones, and may queue dials to a random failed member, to the most recently failed members, and
   * to former members.
   */
  #onReconnectPeriod(now: number): void {
    const { table, wallClock, dials, random, timing, health, control } = this.#context;
    this.#atMs = now + timing.reconnectPeriodMs;
    table.forgetExpired(wallClock.minutes(now));
    // Skip slow members: they still have a link, and will rejoin without being dialled. Also skip one-off members,
    // whose ports other programs may have taken.
    const failed = table
      .failed()
      .filter((address) => !control.congestion.isSlow(address) && !table.isOneOff(address));
    // A failed member is dialled only by the peers that would be its watchers if it returned. Because the same few
    // peers always dial it, each of them can count how many of its dials have gone unanswered.
    const watched = this.#watchedOf(failed);
    const address = watched[randomIndex(watched.length, random)];
    // An overloaded peer dials the failed member less often, and leaves the dialling to that member's other watchers.
    if (address !== undefined && random() < watched.length / health.factor)
      dials.suggest(address, now);
    if (failed.length > RECENTLY_LOST) {
      for (const recent of this.#watchedOf(this.#recentlyLost(failed))) dials.suggest(recent, now);
    }
    this.#dialFormerMembers(now);
  }

  /** The failed members that we would watch if they came back. */
  #watchedOf(failed: readonly string[]): readonly string[] {
    const { table } = this.#context;
    const own = table.get(table.own.address);
    if (own === undefined || failed.length === 0 || table.liveCount < FULL_MESH_MEMBERS)
      return failed;
    const search = new NeighbourSearch(own);
    for (const address of table.neighbours()) search.offer(table.get(address) ?? own);
    return failed.filter((address) => {
      const entry = table.get(address);
      return entry !== undefined && search.wouldTake(entry);
    });
  }

  #recentlyLost(failed: readonly string[]): string[] {
    const { peerStatistics } = this.#context;
    return failed
      .map((address) => ({ address, atMs: peerStatistics.of(address).changedAtMs }))
      .sort((a, b) => b.atMs - a.atMs)
      .slice(0, RECENTLY_LOST)
      .map(({ address }) => address);
  }

  /** Starts as many queued dials as the queue's limits allow now. */
  #dial(now: number): void {
    const { control, dials, links, exchanges } = this.#context;
    for (let address = dials.take(now); address !== undefined; address = dials.take(now)) {
      if (links.readyTo(address) === undefined) {
        // Skip the dial if congestion control does not allow it yet. A later reconnect period or anti-entropy exchange
        // queues the address again.
        if (now < control.congestion.dialAtMs(address, now)) dials.end(address);
        else control.open(address, { type: "dial" }, true, now);
        continue;
      }
      // A link to the address already exists, so the member can reach us. Start an anti-entropy exchange instead of
      // dialling. The ack to that exchange shows whether we can also reach the member.
      dials.end(address);
      exchanges.begin(address, now);
    }
  }

  #dialFormerMembers(now: number): void {
    const { table, former, dials, random } = this.#context;
    for (const address of former.take(table.isAlone, random, now)) {
      if (address !== table.own.address && !table.live(address)) dials.suggest(address, now);
    }
  }
}
