// Opens links to the seeds, and decides when a seed counts as answered.

import type { Prober } from "../detection/prober.js";
import { SeedDials } from "../discovery/seed-dials.js";
import type { Exchanges } from "../exchanges/exchanges.js";
import type { DialEnded } from "../links/facts.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";

export interface SeedLinksContext extends ModuleContext<"table" | "seedSchedule" | "links"> {
  readonly control: LinkControl;
  readonly prober: Prober;
  readonly exchanges: Exchanges;
}

/**
 * Opens links to the seeds, and reports the result of dials that test whether an address speaks the native or the
 * legacy protocol.
 */
export class SeedLinks implements Module {
  readonly dials: SeedDials;
  readonly #context: SeedLinksContext;

  readonly frames: FrameHandlers = {
    symbols: (link, _, now) => this.#markAnsweredIfDone(link, now),
    records: (link, _, now) => this.#markAnsweredIfDone(link, now),
  };

  readonly facts: FactHandlers = {
    linked: ({ link }, now) => this.#markAnsweredIfDone(link, now),
    "probe-answered": ({ link }, now) => this.#markAnsweredIfDone(link, now),
    // Re-check all seed links once per ping period, so that a seed that sent a hello and then nothing more still counts
    // as answered.
    period: (_, now) => {
      for (const link of this.#context.links.values()) this.#markAnsweredIfDone(link, now);
    },
    "dial-ended": (ended, now) => this.#onDialEnded(ended, now),
    "member-changed": ({ change: { address, wasListed, isListed } }, now) => {
      const { seedSchedule, table } = this.#context;
      if (isListed) seedSchedule.onListed(address);
      else if (wasListed) seedSchedule.onGone(address, table.liveCount, now);
    },
  };

  constructor(context: SeedLinksContext) {
    const { table, links, control, state, outbox } = context;
    this.#context = context;
    this.dials = new SeedDials({
      address: context.address,
      limits: context.limits,
      schedule: context.seedSchedule,
      isKnown: (address) => (links.readyTo(address) ?? table.live(address)) !== undefined,
      isAlone: () => table.isAlone,
      hasYielded: () => state.hasYielded,
      dialSeed: (address, seed, now) => control.open(address, { type: "seed", seed }, true, now),
      emit: (effect) => outbox.emit(effect),
    });
  }

  nextAtMs(): number {
    return this.#context.seedSchedule.nextAtMs() ?? Number.POSITIVE_INFINITY;
  }

  onTimeout(now: number): void {
    this.dials.onTimeout(now);
  }

  /**
   * Marks a seed as having answered when our exchange of member lists with it has completed. Waiting until then ensures
   * that the seed is in our member list.
   */
  #markAnsweredIfDone(link: LinkState, now: number): void {
    if (link.purpose?.type !== "seed" || !link.isReady) return;
    const { prober, exchanges, control } = this.#context;
    if (!prober.pending.isProbingOn(link.id) && !exchanges.isBusy(link, now)) control.serve(link);
  }

  #onDialEnded({ address, purpose, outcome, reason }: DialEnded, now: number): void {
    if (purpose.type === "seed") {
      const { seed } = purpose;
      if (outcome === "legacy") return this.dials.onOtherDialect(seed, address);
      if (outcome === "self") this.#context.seedSchedule.onFound(seed, address, "self");
      this.dials.onDialEnded({ seed, address }, outcome === "failed" ? { reason } : undefined, now);
    } else if (purpose.type === "dialect" && outcome !== "legacy") {
      const dialect = outcome === "failed" ? "unreachable" : "native";
      this.#context.outbox.emit({ type: "dialect", address, dialect });
    }
  }
}
