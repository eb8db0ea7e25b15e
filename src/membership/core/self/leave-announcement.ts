// Announces this peer's leave to the other peers. `leaving.ts` tracks which of them have acknowledged it.

import type { Prober } from "../detection/prober.js";
import type { LinkControl } from "../links/link-control.js";
import { isHung } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { Newcomers } from "../overlay/newcomers.js";
import type { RumorSender } from "../overlay/rumor-sender.js";
import { wholeRecord } from "../table/own-member.js";
import { Leaving, leftLately } from "./leaving.js";

export interface LeaveAnnouncementContext
  extends ModuleContext<"table" | "wallClock" | "peerStatistics" | "links"> {
  readonly control: LinkControl;
  readonly newcomers: Newcomers;
  readonly rumorSender: RumorSender;
  readonly prober: Prober;
}

/** Announces this peer's leave. */
export class LeaveAnnouncement implements Module {
  readonly #context: LeaveAnnouncementContext;
  readonly #leaving: Leaving;

  readonly facts: FactHandlers = {
    settled: (_, now) => this.#leaving.endIfAcknowledged(now),
    "probe-answered": ({ address, answer }) => this.#leaving.onAnswered(address, answer.seq),
    "link-ended": ({ link: { address }, isLast }) => {
      if (address !== undefined && isLast) this.#leaving.onLost(address);
    },
    "member-changed": ({ change: { address, after } }) => {
      if (after?.status !== "live") this.#leaving.onDead(address);
    },
  };

  constructor(context: LeaveAnnouncementContext) {
    this.#context = context;
    this.#leaving = new Leaving({
      tell: (addresses, now) => this.#announceOverNewLinks(addresses, now),
      listed: () => context.table.neighbours(),
      onEnded: (end, now) => {
        // Forward the rumors that arrived while we were leaving, such as other members' leaves.
        context.rumorSender.flush(now);
        context.outbox.emit({ type: "leave-ended", ...end });
      },
    });
  }

  get hasEnded(): boolean {
    return this.#leaving.hasEnded;
  }

  nextAtMs(): number {
    return this.#leaving.endsAtMs;
  }

  onTimeout(now: number): void {
    this.#leaving.onTimeout(now);
  }

  /** Writes the record of our leave, and sends it to every linked peer. */
  begin(now: number): void {
    const { links, prober, table, timing, rumorSender, wallClock, state } = this.#context;
    state.isLeaving = true;
    rumorSender.announce({ ...table.own, status: "left", expiresAt: wallClock.expiry(now) }, now);
    // Notify every linked peer, not only neighbours, so that each knows why its link closes. This includes peers that
    // are not live in our member list. A newcomer may list us before we list it, and a member that we consider failed
    // may still list us.
    const told = links.readyAddresses().filter((address) => this.#isPresent(address));
    rumorSender.flushTo(links.readyAddresses(), now);
    this.#leaving.begin(told, prober.pending.nextSeq(), now + timing.leaveTimeoutMs);
    for (const address of told) {
      const link = links.to(address);
      // If the link has stopped receiving, it may not deliver what we send either. Announce the leave on a new link
      // then.
      if (link === undefined || isHung(link)) this.#announceOverNewLinks([address], now);
      // The probe's ack proves that the announcement sent before it has arrived.
      else prober.probe(address, now);
    }
  }

  /** Opens a link to each of these members, and announces our own leave and other members' recent leaves on it. */
  #announceOverNewLinks(addresses: readonly string[], now: number): void {
    const { control, peerStatistics, prober, table } = this.#context;
    const others = table.records().filter(({ address }) => address !== table.own.address);
    const changedAtMs = (address: string) => peerStatistics.of(address).changedAtMs;
    const records = [...leftLately(others, changedAtMs, now), table.own].map(wholeRecord);
    for (const address of addresses) {
      const link = control.open(address, { type: "other" }, false, now);
      control.send(link, { type: "rumors", records, first: false, unconfirmed: false });
      prober.probeOver(link, address, false, now);
    }
  }

  /**
   * Whether the member's process is still running, as far as we know. A member that was declared failed counts as
   * running if we still have a ready link to it.
   */
  #isPresent(address: string): boolean {
    const { table, newcomers, links } = this.#context;
    const status = (table.get(address)?.record ?? newcomers.leftLately(address))?.status ?? "live";
    return status === "live" || (status === "failed" && links.readyTo(address) !== undefined);
  }
}
