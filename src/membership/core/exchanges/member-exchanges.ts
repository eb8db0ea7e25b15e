// Runs the exchanges as a module, over links and probes.

import type { LongAbsence } from "../detection/long-absence.js";
import type { Prober } from "../detection/prober.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import { Exchanges } from "../replication/exchanges.js";

/** The dependencies of {@link MemberExchanges}. */
export interface MemberExchangesContext extends ModuleContext<"table" | "views" | "dials"> {
  readonly control: LinkControl;
  readonly prober: Prober;
  readonly absence: LongAbsence;
}

/** The exchanges of member records. `Updates` merges the records that they bring. */
export class MemberExchanges extends Exchanges implements Module {
  readonly #context: MemberExchangesContext;

  readonly frames: FrameHandlers = {
    "symbols-request": (link, request) => this.onSymbolsRequest(link, request),
    symbols: (link, symbols) => this.onSymbols(link, symbols),
    "records-request": (link, request, now) => this.onRecordsRequest(link, request, now),
  };

  readonly facts: FactHandlers = {
    "probe-answered": ({ link, answer }, now) => this.onProbeAnswer(link, answer, now),
    "link-ended": ({ link }) => this.onLinkEnded(link),
  };

  constructor(context: MemberExchangesContext, now: number) {
    const { table, views, dials, control, absence, counters, random, limits } = context;
    super(
      {
        table,
        counters,
        random,
        limits,
        isOutOfDate: (atMs) => absence.isLong(atMs),
        liveOthers: () => views.liveOthers(),
        send: (link, frame) => control.send(link, frame),
        suggestDial: (address, atMs) => {
          if (address !== context.address && !table.live(address)) dials.suggest(address, atMs);
        },
      },
      now,
    );
    this.#context = context;
  }

  /** Probes a member, with an exchange unless one is running. */
  begin(address: string, now: number): void {
    const { control, prober } = this.#context;
    // An overloaded peer begins exchanges no faster than they end.
    if (prober.pending.isHeldUp) return;
    const link = control.linkTo(address, now);
    if (link !== undefined) prober.probeOver(link, address, !this.isBusy(link, now), now);
  }

  /** Starts an exchange on a link, unless one is already running there. */
  compareOver(link: LinkState, address: string, now: number): void {
    const { prober } = this.#context;
    const isUnderWay = this.isBusy(link, now) || prober.pending.isComparingOn(link.id);
    if (!isUnderWay) prober.probeOver(link, address, true, now);
  }
}
