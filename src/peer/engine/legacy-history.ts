// What happened to members that speak the legacy protocol, as steps that `explain` tells.

import { History, type TimedStep } from "../../core/membership/history.js";
import type { MemberEvent } from "../../core/membership/member.js";

/** The latest steps of each such member. */
export class LegacyHistory {
  readonly #history = new History();

  /** Something happened to a member; how it went is in the event. */
  onEvent(event: MemberEvent, now: number): void {
    const { address: by } = event.member;
    const changed = (status: string) => ({ type: "changed", status, incarnation: 0, by }) as const;
    if (event.type === "member-joined") this.#history.add(by, changed("live"), now);
    else if (event.type === "member-left") this.#history.add(by, changed("left"), now);
    else if (event.type === "member-failed") {
      this.#history.add(by, { type: "declared-failed", reason: event.reason }, now);
    }
  }

  of(address: string): readonly TimedStep[] {
    return this.#history.of(address);
  }
}
