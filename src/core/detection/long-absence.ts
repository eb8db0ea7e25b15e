// Detects that this peer was asleep or cut off for longer than tombstones last. It then cannot know which of
// its members died and were forgotten meanwhile, so it shares its list with nobody.

import type { NativeTiming } from "../base/native-timing.js";
import type { LinkState, LinkTable } from "../links/link-table.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { Probes } from "./pending-probes.js";
import type { Prober } from "./prober.js";

/** What it is told by. */
export interface AbsenceContext {
  readonly links: LinkTable;
  readonly probes: Probes;
  readonly timing: Pick<NativeTiming, "deadRetentionMs" | "linkTimeoutMs">;
  readonly table: MembershipTable;
  readonly prober: Prober;
}

/** For how long one peer has heard from nobody. */
export class Absence {
  readonly #context: AbsenceContext;
  /** When something last came from anyone. */
  #heardAtMs: number;
  /** For how long our clock stood still since then, if it was not set. */
  #sleptMs = 0;
  /** When that was first seen. */
  #sleptAtMs = Number.NEGATIVE_INFINITY;
  /** The links from before that have not shown yet that they outlast it, by id; undefined: none was asked. */
  #asked: Map<number, string> | undefined;
  /** How many have shown it. */
  #outlasting = 0;

  constructor(context: AbsenceContext, now: number) {
    this.#context = context;
    this.#heardAtMs = now;
  }

  /** True while what we hold of others is out of date, or may be. */
  isLong(now: number): boolean {
    return now - this.#heardAtMs + this.#sleptMs > this.#context.timing.deadRetentionMs;
  }

  /** This machine's clock went ahead by so much: it slept, unless our links outlast that. */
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
   * Something came by that link: the answer to the probe of that number, or anything else. Returns true
   * where what we hold is to be given up.
   */
  onHeard(link: LinkState, answered: number | undefined, now: number): boolean {
    if (this.#sleptMs > 0 && !this.#isSettled(link, answered, now)) return false;
    const isLong = this.isLong(now);
    this.#heardAtMs = now;
    this.#sleptMs = 0;
    this.#asked = undefined;
    return isLong;
  }

  /** Whether it is known by now if we slept. */
  #isSettled(link: LinkState, answered: number | undefined, now: number): boolean {
    // A frame on such a link may have arrived before a sleep and waited. An answer to a later probe cannot have.
    const isOutlasting = this.#isFromBefore(link) && this.#isAskedSince(link, answered);
    if (this.#asked === undefined) return isOutlasting || !this.#isFromBefore(link);
    if (isOutlasting && this.#asked.delete(link.id)) this.#outlasting += 1;
    const silent = this.#silent(this.#asked);
    if (this.#outlasting > 0 && this.#outlasting >= silent.length) {
      // The clock was set. A few do not show that: their other ends may have slept beside us.
      this.#sleptMs = 0;
      return true;
    }
    return !this.#maySettle(silent, now);
  }

  /** Those that have not answered, except dead members: a machine that vanished has ended none of its links. */
  #silent(asked: ReadonlyMap<number, string>): number[] {
    return Array.from(asked)
      .filter(([, address]) => !this.#isDead(address))
      .map(([id]) => id);
  }

  /** True while half of the links from before may still show that nobody slept. */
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
    const sentAtMs = this.#context.probes.sentAtMs(answered, id);
    return sentAtMs !== undefined && sentAtMs >= this.#sleptAtMs;
  }
}
