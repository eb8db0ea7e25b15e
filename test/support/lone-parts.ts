// The parts of one core, wired as in a node but without its timers: a test sets up links and members
// by hand, calls one part, and sees what the others make of it.

import { DEFAULT_LIMITS, type Limits } from "../../src/core/base/limits.js";
import { DEFAULT_TIMING } from "../../src/core/base/shared-timing.js";
import type { Frame } from "../../src/core/links/frames.js";
import type { LinkState } from "../../src/core/links/link-table.js";
import { NodeServices } from "../../src/core/node-services.js";
import { forged, GENERATION } from "./lone-node.js";
import { seededRandom } from "./seeded-random.js";

export const ALICE = "10.0.0.2:7946";
export const BOB = "10.0.0.3:7946";

/** Those of a peer that is started at the time 0. */
export function loneParts(limits: Partial<Limits> = {}): NodeServices {
  return new NodeServices(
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
}

/** A ready link that we opened. */
export function readyLink(parts: NodeServices, address: string, now = 0): LinkState {
  const link = parts.links.addOutbound(address, now);
  parts.links.setReady(link, address, GENERATION);
  return link;
}

/** Lists a member, and gives a ready link to it. */
export function linkedMember(parts: NodeServices, address: string): LinkState {
  parts.table.merge(forged(address));
  return readyLink(parts, address);
}

/** What was sent on that link so far. */
export function framesOn({ effects }: NodeServices, { id }: LinkState): Frame[] {
  return effects.flatMap((effect) =>
    effect.type === "send" && effect.linkId === id ? [effect.frame] : [],
  );
}
