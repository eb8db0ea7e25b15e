// Detects that this peer was asleep or cut off for longer than tombstones last. It then cannot know which of
// its members died and were forgotten meanwhile, so it shares its list with nobody.

import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { Prober } from "./prober.js";

/** The dependencies of {@link LongAbsence}. */
export interface LongAbsenceContext extends ModuleContext<"links" | "former" | "table"> {
  readonly prober: Prober;
}

/** Tracks how long a peer has heard from nobody. */
export class LongAbsence implements Module {
  readonly #context: LongAbsenceContext;
  /** When a frame last arrived from any peer. */
  #heardAtMs: number;
  /** How long we slept since then, assuming that the clock was not simply set. */
  #sleptMs = 0;
  /** When we first noticed the sleep. */
  #sleptAtMs = Number.NEGATIVE_INFINITY;
  /** The earlier links, by id, that have not yet proved to be alive; undefined if none was probed. */
  #asked: Map<number, string> | undefined;
  /** The number of links that have proved to be alive. */
  #outlasting = 0;

  readonly facts: FactHandlers = {
    "clock-stepped": ({ byMs }, now) => this.onStep(byMs, now),
    heard: ({ link, frame }, now) => {
      const answered = frame.type === "probe-answer" ? frame.seq : undefined;
      if (this.onHeard(link, answered, now)) this.#discardList(now);
    },
  };

  constructor(context: LongAbsenceContext, now: number) {
    this.#context = context;
    this.#heardAtMs = now;
  }

  /** True while our member list is, or may be, out of date. */
  isLong(now: number): boolean {
    return now - this.#heardAtMs + this.#sleptMs > this.#context.timing.deadRetentionMs;
  }

  /** The wall clock jumped ahead by `byMs`. The machine slept, unless our links turn out to be alive. */
  onStep(byMs: number, now: number): void {
    if (byMs <= 0) return;
    if (this.#sleptMs === 0) this.#sleptAtMs = now;
    this.#sleptMs += byMs;
    if (this.#asked !== undefined || !this.isLong(now)) return;
    const links = [...this.#context.links.values()].filter((link) => this.#isFromBefore(link));
    this.#asked = new Map(links.map(({ id, address = "" }) => [id, address]));
    this.#outlasting = 0;
    for (const link of links) this.#probe(link, now);
  }

  /**
   * A frame arrived on a link; `answered` is the sequence number if it is a probe's ack. Returns true if our member
   * list must be discarded.
   */
  onHeard(link: LinkState, answered: number | undefined, now: number): boolean {
    if (this.#sleptMs > 0 && !this.#isSettled(link, answered, now)) return false;
    const isLong = this.isLong(now);
    this.#heardAtMs = now;
    this.#sleptMs = 0;
    this.#asked = undefined;
    return isLong;
  }

  /** We learn the list anew, and dial our former members. */
  #discardList(now: number): void {
    const { table, former, timing } = this.#context;
    const reason = "nobody was heard for longer than the dead are remembered";
    const addresses = table.forgetWhere(({ status }) => status === "live", reason);
    former.addAll(addresses, timing.deadRetentionMs, now);
  }

  /** Whether we now know if we slept. */
  #isSettled(link: LinkState, answered: number | undefined, now: number): boolean {
    // A frame on such a link may have arrived before a sleep and waited. An answer to a later probe cannot have.
    const isOutlasting = this.#isFromBefore(link) && this.#isAskedSince(link, answered);
    if (this.#asked === undefined) return isOutlasting || !this.#isFromBefore(link);
    if (isOutlasting && this.#asked.delete(link.id)) this.#outlasting += 1;
    const silent = this.#silent(this.#asked);
    if (this.#outlasting > 0 && this.#outlasting >= silent.length) {
      // The clock was set. A minority of links does not prove that, because their other ends may have slept too.
      this.#sleptMs = 0;
      return true;
    }
    return !this.#maySettle(silent, now);
  }

  /**
   * The links that have not answered, except those to dead members: a machine that vanishes does not close its links.
   */
  #silent(asked: ReadonlyMap<number, string>): number[] {
    return Array.from(asked)
      .filter(([, address]) => !this.#isDead(address))
      .map(([id]) => id);
  }

  /** True while half of the earlier links may still prove that we did not sleep. */
  #maySettle(silent: readonly number[], now: number): boolean {
    if (silent.length === 0 || now - this.#sleptAtMs > this.#context.timing.linkTimeoutMs)
      return false;
    const lost = silent.filter((id) => this.#context.links.get(id) === undefined).length;
    return 2 * lost <= this.#outlasting + silent.length;
  }

  #probe(link: LinkState, now: number): void {
    if (link.address !== undefined) this.#context.prober.probeOver(link, link.address, false, now);
  }

  #isDead(address: string): boolean {
    return (this.#context.table.get(address)?.record.status ?? "live") !== "live";
  }

  #isFromBefore({ isReady, openedAtMs }: LinkState): boolean {
    return isReady && openedAtMs <= this.#sleptAtMs;
  }

  #isAskedSince({ id }: LinkState, answered: number | undefined): boolean {
    if (answered === undefined) return false;
    const sentAtMs = this.#context.prober.pending.sentAtMs(answered, id);
    return sentAtMs !== undefined && sentAtMs >= this.#sleptAtMs;
  }
}
