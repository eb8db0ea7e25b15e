// The modules of one peer's membership protocol, wired together as in production but without timers. A test sets up
// links and members by hand, delivers a frame or an internal event, and inspects the result.

import { DEFAULT_LIMITS, type Limits } from "../../src/base/core/limits.js";
import { DEFAULT_TIMING } from "../../src/base/core/timing/shared-timing.js";
import { Dispatcher } from "../../src/membership/core/dispatcher.js";
import type { Frame } from "../../src/membership/core/links/frames.js";
import type { LinkState } from "../../src/membership/core/links/link-table.js";
import { NodeView } from "../../src/membership/core/node-view.js";
import { wire } from "../../src/membership/core/wiring.js";
import { forged, GENERATION } from "./lone-node.js";
import { seededRandom } from "./seeded-random.js";

export const ALICE = "10.0.0.2:7946";
export const BOB = "10.0.0.3:7946";

/** Creates and wires the membership modules of a peer that starts at time 0. */
export function loneParts(limits: Partial<Limits> = {}) {
  const parts = wire(
    {
      address: "10.0.0.1:7946",
      cluster: "",
      info: { name: "me" },
      generation: GENERATION,
      version: 1,
      limits: { ...DEFAULT_LIMITS, ...limits },
      timing: DEFAULT_TIMING,
      probeTimeoutMs: 500,
      random: seededRandom(1),
      uniqueId: () => 1,
    },
    0,
  );
  const dispatcher = new Dispatcher(parts.modules, parts.outbox);
  return { ...parts, dispatcher, view: new NodeView(parts), effects: parts.outbox.effects };
}

type LoneParts = ReturnType<typeof loneParts>;

/** Adds an outbound link to `address`, and marks it as ready. */
export function readyLink(parts: LoneParts, address: string, now = 0): LinkState {
  const link = parts.links.addOutbound(address, now);
  parts.links.setReady(link, address, GENERATION);
  return link;
}

/** Adds a live member at `address` to the member list, and returns a ready link to it. */
export function linkedMember(parts: LoneParts, address: string): LinkState {
  parts.table.merge(forged(address));
  parts.dispatcher.drain(0);
  return readyLink(parts, address);
}

/** Returns the frames sent on a link so far. */
export function framesOn({ effects }: LoneParts, { id }: LinkState): Frame[] {
  return effects.flatMap((effect) =>
    effect.type === "send" && effect.linkId === id ? [effect.frame] : [],
  );
}
