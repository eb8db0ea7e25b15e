// Helpers for scenarios with a single real peer, called the subject. All other members are impersonated by a scripted
// process (a `Forger`).

import type { Limits } from "../../../src/base/core/limits.js";
import type { NodeEffect } from "../../../src/membership/core/links/node-io.js";
import type { MemberRecord } from "../../../src/membership/core/table/member-record.js";
import type { PeerOptions } from "../../../src/peer/options/options.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { DELIVERY_MS, HOUR_MS, LINKED_MS } from "./durations.js";
import { type ForgedLink, Forger } from "./forger.js";
import { type Stage, scenario } from "./stage.js";

/** The real peer under test (`subject`), and the scripted process (`forger`) that impersonates all other members. */
export interface Scene {
  readonly stage: Stage;
  readonly subject: SimPeer;
  readonly forger: Forger;
}

/** Declares a test with one real peer, which starts without seeds or other members. */
export function alone(
  name: string,
  play: (scene: Scene) => void,
  limits: Partial<Limits> = {},
  more: Partial<PeerOptions> = {},
): void {
  const options = {
    peers: 2,
    start: "seeded",
    seedsOf: () => [],
    isChecked: false,
    optionsOf: (index: number) => (index === 0 ? { ...more, limits } : undefined),
  } as const;
  scenario(name, options, (stage) => {
    const forger = new Forger(stage.sim.peer(1));
    play({ stage, forger, subject: stage.sim.peer(0) });
  });
}

export function lists(peer: SimPeer, address: string): boolean {
  return peer.peer.members().has(address);
}

/**
 * Returns the difference, in hours, between a peer's system clock and the wall-clock time that its protocol logic uses.
 */
export function hoursOff(peer: SimPeer): number {
  const peerTimeMs = peer.native?.wallMs(peer.host.monotonicMs()) ?? Number.NaN;
  return Math.abs(peerTimeMs - peer.wallMs) / HOUR_MS;
}

/**
 * Starts recording the effects of one type (for example, frames to send) that a peer's protocol logic emits. Returns
 * the array that collects them.
 */
export function effectsOf<T extends NodeEffect["type"]>(
  { native }: SimPeer,
  type: T,
): readonly Extract<NodeEffect, { type: T }>[] {
  if (native === undefined) throw new Error("it does not speak the native protocol");
  const found: Extract<NodeEffect, { type: T }>[] = [];
  const isMeant = (effect: NodeEffect): effect is (typeof found)[0] => effect.type === type;
  const takeEffects = native.takeEffects.bind(native);
  native.takeEffects = () => {
    const effects = takeEffects();
    found.push(...effects.filter(isMeant));
    return effects;
  };
  return found;
}

/** Returns `items[index]`, and throws if there is no such item. */
export function nth<T>(items: readonly T[], index: number): T {
  const item = items[index];
  if (item === undefined) throw new Error(`there are only ${items.length}`);
  return item;
}

/** Sends a member record as a rumor over `link`, and advances time until the peer under test has received it. */
export function deliverRumor({ stage }: Scene, link: ForgedLink, record: MemberRecord): void {
  link.tells([record]);
  stage.pass(DELIVERY_MS);
}

/**
 * Links `count` scripted members to the peer under test and waits `afterMs`. Returns the links of two members that the
 * peer has chosen as neighbours.
 */
export function twoNeighbours(
  { stage, subject, forger }: Scene,
  count: number,
  afterMs = LINKED_MS,
) {
  const links = forger.members(subject, count);
  stage.pass(afterMs);
  const watchers = subject.peer.watchersOf(subject.address);
  const near = links.filter(({ address }) => watchers.includes(address));
  return [nth(near, 0), nth(near, 1)] as const;
}
