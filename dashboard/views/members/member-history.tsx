// A member's history as the agent saw it, newest first.

import type { Step } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { timeOfDay } from "../../model/common/format.js";
import { epochMs } from "../../model/members/member-view.js";
import { Empty } from "../../parts/layout/view.js";
import { NamedText } from "../../parts/members/named-text.js";

/** The CSS colour class for each type of history entry. */
const TONES: ReadonlyMap<string, string> = new Map([
  ["cleared", "is-live"],
  ["refuted", "is-refuted"],
  ["suspected", "is-suspected"],
  ["probe-missed", "is-suspected"],
  ["link-broken", "is-suspected"],
  ["out-of-reach", "is-suspected"],
  ["declared-failed", "is-failed"],
  ["rejected", "is-failed"],
  ["changed", "is-updated"],
]);

export function MemberHistory({ steps }: { readonly steps: readonly Step[] }) {
  return (
    <section class="card">
      <h2>History</h2>
      {steps.length === 0 ? (
        <Empty>Nothing happened to it that this agent still remembers.</Empty>
      ) : (
        <ol class="history">
          {steps.map((step, index) => (
            <li key={steps.length - index} class={TONES.get(step.type) ?? "is-left"}>
              <span class="history-mark" aria-hidden="true" />
              <time>{timeOfDay(epochMs(step.at) ?? 0)}</time>
              <span class="history-text">
                <NamedText text={step.text} /> <span class="muted small">{step.type}</span>
              </span>
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}
