// Compares a peer's own time with its machine's clock.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";

const HOUR_MS = 3_600_000;

/** The hours between a peer's time of day and its system clock. */
export function hoursOff(peer: SimPeer): number {
  const peerTimeMs = peer.native?.wallMs(peer.host.monotonicMs()) ?? Number.NaN;
  return Math.abs(peerTimeMs - peer.wallMs) / HOUR_MS;
}
