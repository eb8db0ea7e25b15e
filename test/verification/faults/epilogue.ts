// The final phase (epilogue) of a random simulation. Once the cluster has converged, a few more actions, such as a
// crash or an update, must be seen by all peers in time. This reveals lasting damage from the earlier faults.

import { type Random, randomIndex } from "../../../src/base/core/random.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Stage } from "./fault.js";

/**
 * The number of actions, such as a crash or an update, in the final phase of a random simulation, and the number of
 * ping periods between two actions.
 */
const ACTS = 3;
const PERIODS_BETWEEN = 60;
/**
 * The minimum time between two actions, such as a crash or an update, in the final phase of a random simulation. It is
 * long enough for all consequences of an action to play out.
 */
const LEAST_BETWEEN_MS = 8_000;
/**
 * The length of the first two phases of `pauseTwice`, which pauses two members, lets them run, and then pauses one of
 * them again. It is long enough for dials to the paused members to become overdue. It is also long enough for the
 * members to recover, so that the guaranteed failure-detection times apply to the second pause.
 */
const PAUSE_MS = 5_100;
const REPEATED_PAUSE_SHARE = 1 / 5;

/** Performs a few random actions, and lets the cluster settle after each. */
export function playEpilogue(stage: Stage, random: Random): void {
  const { sim, pingPeriodMs } = stage;
  const betweenMs = Math.max(LEAST_BETWEEN_MS, PERIODS_BETWEEN * pingPeriodMs);
  for (let act = 0; act < ACTS; act += 1) {
    const running = sim.running.filter((peer) => !peer.isLeaving);
    const stopped = sim.peers.filter((peer) => !peer.isRunning);
    const [actor, returning] = [pick(running, random), pick(stopped, random)];
    const draw = random();
    if (actor === undefined) return;
    if (act === ACTS - 1 && random() < REPEATED_PAUSE_SHARE) pauseTwice(stage, actor, running);
    else if (returning !== undefined && draw < 0.3) sim.restart(returning);
    else if (returning !== undefined && draw < 0.4) forget(actor, returning);
    else actOut(stage, actor, draw, act);
    sim.runFor(betweenMs);
  }
}

/**
 * Pauses and resumes two members, then pauses one of them again. The first pause must not delay the other members'
 * detection of the second pause.
 */
function pauseTwice({ sim }: Stage, actor: SimPeer, running: readonly SimPeer[]): void {
  const pair = [actor, ...running.filter((peer) => peer !== actor).slice(-1)];
  for (const peer of pair) sim.pause(peer);
  sim.runFor(PAUSE_MS);
  for (const peer of pair) sim.resume(peer);
  sim.runFor(PAUSE_MS);
  sim.pause(actor);
}

/** Acts as an operator who calls `forget` to remove a dead member from all lists before its tombstone expires. */
function forget({ peer }: SimPeer, { address }: SimPeer): void {
  const status = peer.detail(address)?.status;
  if (status === "failed" || status === "left") peer.forget(address);
}

function actOut({ sim }: Stage, peer: SimPeer, draw: number, act: number): void {
  if (draw < 0.45)
    peer.peer.updateInfo({ name: `${peer.name} in the end`, metadata: { act: `${act}` } });
  else if (draw < 0.65) sim.crash(peer);
  else if (draw < 0.8) sim.killHost(peer);
  else sim.leave(peer);
}

function pick(peers: readonly SimPeer[], random: Random): SimPeer | undefined {
  return peers.length === 0 ? undefined : peers[randomIndex(peers.length, random)];
}
