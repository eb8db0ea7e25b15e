// Detects that this peer was asleep or isolated for longer than tombstones are kept. After such an absence, the peer's
// list may contain members that have died and that the rest of the cluster has already forgotten. The peer must
// therefore not share its member list.

import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { Prober } from "./prober.js";

export interface LongAbsenceContext extends ModuleContext<"links" | "former" | "table"> {
  readonly prober: Prober;
}

/** Tracks how long this peer has gone without receiving a frame, including time spent asleep. */
export class LongAbsence implements Module {
  readonly #context: LongAbsenceContext;
  /** When a frame last arrived from any peer. */
  #heardAtMs: number;
  /**
   * How long this machine has slept since `#heardAtMs`, assuming that the wall-clock jumps were sleeps and not clock
   * adjustments.
   */
  #sleptMs = 0;
  /** When we first noticed the sleep. */
  #sleptAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The links that were probed after a wall-clock jump and have not answered yet, as a map from link id to address.
   * Only links that were open before the jump are probed. Undefined if no probes were sent.
   */
  #asked: Map<number, string> | undefined;
  /** The number of links from before the clock jump that have answered a probe since. */
  #aliveLinkCount = 0;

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

  /**
   * True if this peer may have been isolated or asleep for longer than tombstones are kept. Its member list may then be
   * out of date.
   */
  isLong(now: number): boolean {
    return now - this.#heardAtMs + this.#sleptMs > this.#context.timing.deadRetentionMs;
  }

  /**
   * Handles a jump of the wall clock by `byMs`. A forward jump is assumed to mean that the machine slept. If that would
   * make our member list out of date, the existing links are probed: if they are still alive, the clock was only
   * adjusted.
   */
  onStep(byMs: number, now: number): void {
    if (byMs <= 0) return;
    if (this.#sleptMs === 0) this.#sleptAtMs = now;
    this.#sleptMs += byMs;
    if (this.#asked !== undefined || !this.isLong(now)) return;
    const links = [...this.#context.links.values()].filter((link) => this.#predatesClockJump(link));
    this.#asked = new Map(links.map(({ id, address = "" }) => [id, address]));
    this.#aliveLinkCount = 0;
    for (const link of links) this.#probe(link, now);
  }

  /**
   * Handles a frame that arrived on a link. If it is a probe's ack, `answered` is its sequence number. Returns true if
   * our member list must be discarded.
   */
  onHeard(link: LinkState, answered: number | undefined, now: number): boolean {
    if (this.#sleptMs > 0 && !this.#isSettled(link, answered, now)) return false;
    const isLong = this.isLong(now);
    this.#heardAtMs = now;
    this.#sleptMs = 0;
    this.#asked = undefined;
    return isLong;
  }

  /**
   * Drops all live members from the table, and queues their addresses for dialling as after a restart, so that the
   * member list is rebuilt from other peers.
   */
  #discardList(now: number): void {
    const { table, former, timing } = this.#context;
    const reason = "nobody was heard for longer than the dead are remembered";
    const addresses = table.forgetWhere(({ status }) => status === "live", reason);
    former.addAll(addresses, timing.deadRetentionMs, now);
  }

  /**
   * Whether the frame that has just arrived on `link` lets us decide if the wall-clock jump was a sleep of this machine
   * or only a clock adjustment.
   */
  #isSettled(link: LinkState, answered: number | undefined, now: number): boolean {
    // A link that predates the clock jump counts as alive only if it acks a probe sent after the jump. Any other frame
    // may have been in a buffer since before the machine slept.
    const isOutlasting = this.#predatesClockJump(link) && this.#isAskedSince(link, answered);
    if (this.#asked === undefined) return isOutlasting || !this.#predatesClockJump(link);
    if (isOutlasting && this.#asked.delete(link.id)) this.#aliveLinkCount += 1;
    const silent = this.#silent(this.#asked);
    if (this.#aliveLinkCount > 0 && this.#aliveLinkCount >= silent.length) {
      // At least half of the links from before the clock jump are alive, so the clock was adjusted and we did not
      // sleep. A minority would not prove that, because the peers at the other end of those links may have slept along
      // with us.
      this.#sleptMs = 0;
      return true;
    }
    return !this.#maySettle(silent, now);
  }

  /**
   * Returns the probed links that have not answered. Links to dead members are excluded: a host that vanishes does not
   * close its links, so their silence says nothing about us.
   */
  #silent(asked: ReadonlyMap<number, string>): number[] {
    return Array.from(asked)
      .filter(([, address]) => !this.#isDead(address))
      .map(([id]) => id);
  }

  /**
   * Whether to keep waiting for answers on the links that were probed after a clock jump. True while the link timeout
   * has not passed and it is still possible for half of the probed links to answer.
   */
  #maySettle(silent: readonly number[], now: number): boolean {
    if (silent.length === 0 || now - this.#sleptAtMs > this.#context.timing.linkTimeoutMs)
      return false;
    const lost = silent.filter((id) => this.#context.links.get(id) === undefined).length;
    return 2 * lost <= this.#aliveLinkCount + silent.length;
  }

  #probe(link: LinkState, now: number): void {
    if (link.address !== undefined) this.#context.prober.probeOver(link, link.address, false, now);
  }

  #isDead(address: string): boolean {
    return (this.#context.table.get(address)?.record.status ?? "live") !== "live";
  }

  #predatesClockJump({ isReady, openedAtMs }: LinkState): boolean {
    return isReady && openedAtMs <= this.#sleptAtMs;
  }

  #isAskedSince({ id }: LinkState, answered: number | undefined): boolean {
    if (answered === undefined) return false;
    const sentAtMs = this.#context.prober.pending.sentAtMs(answered, id);
    return sentAtMs !== undefined && sentAtMs >= this.#sleptAtMs;
  }
}
