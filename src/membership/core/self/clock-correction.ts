// Repairs this peer's state, and warns, when its clock turns out to be wrong.

import { parseAddress } from "../../../base/core/members/address.js";
import type { LinkControl } from "../links/link-control.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { MemberRecord } from "../table/member-record.js";
import { wholeRecord } from "../table/own-member.js";
import { type ClockActions, ClockComparison } from "./clock-comparison.js";

export interface ClockCorrectionContext
  extends ModuleContext<"table" | "wallClock" | "warnings" | "former" | "rumors" | "links"> {
  readonly control: LinkControl;
}

/**
 * Compares this peer's clock with other peers' clocks, and repairs the records that were written while it was wrong.
 */
export class ClockCorrection implements Module, ClockActions {
  readonly #context: ClockCorrectionContext;
  readonly #comparison: ClockComparison;

  readonly facts: FactHandlers = {
    period: (_, now) => this.#comparison.onPeriod(now),
    linked: ({ link, hello }, now) => this.#comparison.onClockReported(link, hello.clock, now),
    "clock-stepped": ({ byMs }, now) => {
      this.#comparison.onStep(byMs, now);
      this.#warnOfClock(now);
    },
  };

  constructor(context: ClockCorrectionContext) {
    const { address, table, wallClock, links, timing } = context;
    const ownHost = parseAddress(address)?.host;
    const isAlone = () => table.liveCount === 1;
    this.#context = context;
    this.#comparison = new ClockComparison({
      ownHost,
      wallClock,
      links,
      timing,
      isAlone,
      actions: this,
    });
  }

  /**
   * Handles a correction of our wall clock. If our generation (our start time) lies far in the future by the corrected
   * clock, no peer would accept it, so we start a new generation at the present time. Any peer that had accepted the
   * old generation had an equally wrong clock, and corrects itself in the same way.
   */
  onClockChanged(now: number): void {
    this.#warnOfClock(now);
    const reason = "its clock is far ahead";
    // Drop the member records that are invalid according to the corrected clock. No peer would accept the timestamps
    // that the wrong clock produced, such as a tombstone's expiry.
    const isRefused = (record: MemberRecord) =>
      this.#context.wallClock.faultOf(record, now) !== undefined;
    const { table, former, timing } = this.#context;
    former.addAll(table.forgetWhere(isRefused, reason), timing.deadRetentionMs, now);
    this.#beginInPresent(now);
    // Peers that relied on the time in our earlier hello need the corrected time.
    this.#context.control.resendHello(now);
  }

  #beginInPresent(now: number): void {
    const { own } = this.#context.table;
    if (!this.#context.wallClock.isAhead(own.generation, now)) return;
    const generation = Math.max(1, Math.floor(this.#context.wallClock.wallMs(now)));
    this.#context.table.restate({ ...own, generation, incarnation: 0 });
    this.#context.rumors.add(wholeRecord(this.#context.table.own), undefined, false, now);
  }

  /**
   * Dials neighbours that we have no outbound link to, because only the clocks of peers that we dialled are trusted.
   */
  dialForClocks(count: number, now: number): void {
    const dialled = new Set(
      Array.from(this.#context.links.values(), (link) =>
        link.isOutbound ? link.address : undefined,
      ),
    );
    const others = [...this.#context.table.neighbours()].filter((address) => !dialled.has(address));
    for (const address of others.slice(0, count)) this.#context.control.openOther(address, now);
  }

  /**
   * Raises or clears the warning that this peer's clock disagrees with most linked peers. It is called once per ping
   * period. `leadMs` is how far their clocks are ahead of ours, or undefined if the clocks agree. Their time is not
   * adopted here, because a peer that dialled us can claim any time; an operator must check which clock is wrong.
   */
  onClocksCompared(leadMs: number | undefined, now: number): void {
    // Start a new generation if our current one (our start time) lies far in the future according to the median of the
    // peers' clocks. This can happen when clocks are hours apart.
    this.#beginInPresent(now);
    if (leadMs === undefined) return this.#context.warnings.clear("clock-wrong", "doubted");
    const hours = Math.abs(leadMs / 3_600_000).toFixed(1);
    const message = `the clocks of the linked members are ${hours} h ${leadMs > 0 ? "ahead of" : "behind"} this peer's, so the two sides do not list each other: set the clock that is wrong`;
    this.#context.warnings.raise("clock-wrong", "doubted", message, now, "stays");
  }

  #warnOfClock(now: number): void {
    const { systemFault } = this.#context.wallClock;
    if (systemFault === undefined) return this.#context.warnings.clear("clock-wrong", "");
    const message = `this machine's clock is ${systemFault} the clocks of most others, and this peer uses theirs: set it`;
    this.#context.warnings.raise("clock-wrong", "", message, now, "stays");
  }
}
