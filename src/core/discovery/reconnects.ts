// Heals partitions: a peer dials failed members now and then, and the members that its previous boot knew.

import { type NativeTiming, RECONNECTING } from "../base/native-timing.js";
import { type Random, randomIndex } from "../base/random.js";
import type { Prober } from "../detection/prober.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkTable } from "../links/link-table.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { PeerStatistics } from "../membership/peer-statistics.js";
import type { NodeView } from "../node-view.js";
import type { WallClock } from "../self/wall-clock.js";
import type { DialQueue } from "./dial-queue.js";
import type { FormerMembers } from "./former-members.js";

/** The most recently lost members are dialled in every period: after a split they are the other side. */
const RECENTLY_LOST = 4;

/** The dependencies of {@link Reconnects}. */
export interface ReconnectsContext {
  readonly control: LinkControl;
  readonly dials: DialQueue;
  readonly former: FormerMembers;
  readonly links: LinkTable;
  readonly peerStatistics: PeerStatistics;
  readonly prober: Prober;
  readonly random: Random;
  readonly table: MembershipTable;
  readonly timing: NativeTiming;
  readonly view: NodeView;
  readonly wallClock: WallClock;
  suggestDial(address: string, now: number): void;
}

/** Dials members that this peer does not list. */
export class Reconnects {
  readonly #context: ReconnectsContext;
  #atMs: number;

  constructor(context: ReconnectsContext, now: number) {
    this.#context = context;
    this.#atMs = now + context.random() * context.timing.reconnectPeriodMs;
    this.#seekFormer(now);
  }

  /** Infinity while no member is dead. When one dies the time may be long past, which must not look like a stall. */
  nextAtMs(now: number): number {
    const { table, former } = this.#context;
    return table.deadCount + former.size > 0 ? Math.max(now, this.#atMs) : Number.POSITIVE_INFINITY;
  }

  /** Drops expired tombstones, and may queue dials of a random failed member and of the latest ones. */
  onTimeout(now: number): void {
    if (now < this.#atMs) return;
    const { table, wallClock, dials, random, timing, view } = this.#context;
    this.#atMs = now + timing.reconnectPeriodMs;
    table.forgetExpired(wallClock.minutes(now));
    const failed = table.failed();
    // A few peers dial each failed member, however many could.
    const share = (RECONNECTING * failed.length) / view.liveCount;
    const address = failed[randomIndex(failed.length, random)];
    if (address !== undefined && random() < share) dials.suggest(address, now);
    if (failed.length > RECENTLY_LOST && random() < RECONNECTING / view.liveCount) {
      for (const recent of this.#recentlyLost(failed)) dials.suggest(recent, now);
    }
    this.#seekFormer(now);
  }

  #recentlyLost(failed: readonly string[]): string[] {
    const { peerStatistics } = this.#context;
    return failed
      .map((address) => ({ address, atMs: peerStatistics.of(address).changedAtMs }))
      .sort((a, b) => b.atMs - a.atMs)
      .slice(0, RECENTLY_LOST)
      .map(({ address }) => address);
  }

  /** Makes the dials that the queue allows now. */
  onDialTimeout(now: number): void {
    const { control, dials, links, prober } = this.#context;
    for (let address = dials.take(now); address !== undefined; address = dials.take(now)) {
      if (links.readyTo(address) === undefined) {
        control.open(address, { type: "dial" }, true, now);
        continue;
      }
      // It reaches us. Its ack tells whether we reach it.
      dials.end(address);
      prober.probe(address, true, now);
    }
  }

  #seekFormer(now: number): void {
    const { former, random, suggestDial, view } = this.#context;
    for (const address of former.take(view.liveCount <= 1, random, now)) suggestDial(address, now);
  }
}
