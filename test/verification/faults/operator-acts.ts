// The actions of applications and operators that a random simulation can inject, on one peer or on many at once:
// updates, leaves, rolling restarts, shutdowns, cold starts, and reused addresses.

import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import {
  type FaultKindSpec,
  firstOf,
  groupOf,
  type PlannedFault,
  type Stage,
  shareOf,
} from "./fault.js";

/** The keys of metadata that updates write. */
const METADATA_KEYS = ["role", "zone", "load"];
/** The metadata key whose value is written as bytes instead of text. */
const BYTES_KEY = "load";
/** The fraction of the metadata size limit that the `large-metadata` action fills. */
const LARGE_SHARE = 0.98;
/**
 * The maximum total size of the metadata that all peers write in one `large-metadata` action. Much more would make the
 * simulation very slow. The rare actions whose `strength` exceeds `MANY_AND_LARGE` ignore this limit.
 */
const LARGE_BYTES = 131_072;
const MANY_AND_LARGE = 0.95;
/** The maximum number of updates in one burst. */
const BURST = 40;

/** Whether the peer's application can update its info: it is running, not leaving and not paused. */
function mayWrite(peer: SimPeer): boolean {
  return isThere(peer) && !peer.host.isPaused;
}

function isThere(peer: SimPeer): boolean {
  return peer.isRunning && !peer.isLeaving;
}

function leave(stage: Stage, peer: SimPeer): boolean {
  const wasThere = isThere(peer);
  stage.sim.leave(peer);
  return wasThere;
}

/**
 * Starts the peer unless it is running. If its process is still leaving, it is restarted without waiting for the leave
 * to complete.
 */
function startUnlessRunning({ sim }: Stage, peer: SimPeer): void {
  if (!peer.isRunning || peer.isLeaving) sim.restart(peer);
}

/** Generates random text that compresses to no less than three quarters of its length. */
function incompressible(length: number, seed: number): string {
  const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  let state = (seed * 2_654_435_761) >>> 0;
  let text = "";
  while (text.length < length) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    text += letters[state >>> 26];
  }
  return text;
}

function takeAddress({ sim, otherSeeds }: Stage, { number }: PlannedFault, peer: SimPeer): void {
  if (peer.isRunning || otherSeeds.includes(peer.address)) return;
  sim.restart(peer, { name: `stranger-${number}`, seeds: otherSeeds, disk: "lost" });
}

/** The actions of applications and operators, by the names that plans use. */
export const OPERATOR_ACTS = {
  update: {
    weight: 4,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      if (!mayWrite(peer)) return false;
      peer.peer.updateInfo({ name: `${peer.name}-update-${fault.number}` });
      return true;
    },
  },
  /**
   * Makes one peer update its metadata three times at once, and a fourth time later. The updates add, change and delete
   * keys.
   */
  metadata: {
    weight: 3,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const { number, strength, durationMs } = fault;
      const write = (count: number): void => {
        if (!mayWrite(peer)) return;
        const keys = METADATA_KEYS.filter((_key, index) => (strength * 16 + count) & (1 << index));
        const text = `${number}-${count}`;
        const values = Object.fromEntries(
          keys.map((key) => [key, key === BYTES_KEY ? Buffer.from(text) : text]),
        );
        peer.peer.updateInfo({ name: peer.name, metadata: values });
      };
      if (!mayWrite(peer)) return false;
      for (const count of [0, 1, 2]) write(count);
      stage.sim.after(durationMs, () => write(3));
      return true;
    },
  },
  /** Several peers write large metadata, up to nearly the size limit. */
  "large-metadata": {
    weight: 1,
    fire(stage, fault) {
      const { sim } = stage;
      const group = groupOf(stage, fault).filter(mayWrite);
      for (const peer of group) {
        const { maxMetadataBytes, maxMetadataKeys } = sim.limits;
        const keys = 1 + Math.floor(fault.strength ** 2 * (maxMetadataKeys - 1));
        const totalBytes = fault.strength > MANY_AND_LARGE ? Number.POSITIVE_INFINITY : LARGE_BYTES;
        const bytes = Math.min(LARGE_SHARE * maxMetadataBytes, totalBytes / group.length);
        const valueBytes = Math.max(0, Math.floor(bytes / keys) - 8);
        // Use random letters, so that compression saves little.
        const metadataOf = Array.from({ length: keys }, (_, key) => [
          `key-${key}`,
          incompressible(valueBytes, fault.number * 1_000 + key + peer.index * 7),
        ]);
        peer.peer.updateInfo({ name: peer.name, metadata: Object.fromEntries(metadataOf) });
      }
      return group.length > 0;
    },
  },
  /** One peer makes many updates within a few ping periods. */
  "update-burst": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      const count = 1 + Math.floor(BURST * fault.strength);
      const stepMs = Math.min(stage.pingPeriodMs / 16, fault.durationMs / count);
      for (let step = 0; step < count; step += 1) {
        stage.sim.after(step * stepMs, () => {
          if (mayWrite(peer)) peer.peer.updateInfo({ name: `${fault.number} of ${step}` });
        });
      }
      return mayWrite(peer);
    },
  },
  leave: {
    weight: 2,
    fire: (stage, fault) => leave(stage, firstOf(stage, fault)),
  },
  "leave-and-return": {
    weight: 1,
    fire(stage, fault) {
      const peer = firstOf(stage, fault);
      stage.sim.after(fault.durationMs, () => startUnlessRunning(stage, peer));
      return leave(stage, peer);
    },
  },
  /**
   * A group of peers leaves within half a ping period, as when a service is scaled down. In half of the cases these
   * peers restart later, in the reverse order of their leaving.
   */
  "leave-together": {
    weight: 2,
    fire(stage, fault) {
      const group = groupOf(stage, fault);
      for (const [step, peer] of group.entries()) {
        const withinMs = 0.5 * Math.min(stage.pingPeriodMs, fault.durationMs);
        const afterMs = shareOf(fault, step) * withinMs;
        stage.sim.after(fault.strength < 0.3 ? 0 : afterMs, () => leave(stage, peer));
        if (fault.strength < 0.5) {
          stage.sim.after(fault.durationMs - afterMs, () => startUnlessRunning(stage, peer));
        }
      }
      return group.length > 1;
    },
  },
  /** Peers leave and restart one after the other, as many as fit in the fault's duration. */
  "rolling-restart": {
    weight: 1,
    fire(stage, fault) {
      const { peers } = stage.sim;
      const most = Math.max(1, Math.floor(fault.durationMs / (stage.pingPeriodMs / 2)));
      const restarted = peers.slice(0, most);
      const stepMs = fault.durationMs / restarted.length;
      for (const [step, peer] of restarted.entries()) {
        stage.sim.after(step * stepMs, () => leave(stage, peer));
        stage.sim.after((step + 0.6) * stepMs, () => startUnlessRunning(stage, peer));
      }
      return peers.length > 1;
    },
  },
  /** All peers leave, and are restarted in random order. */
  "cold-start": {
    weight: 1,
    fire(stage, fault) {
      const { peers } = stage.sim;
      for (const [step, peer] of peers.entries()) {
        const withinMs = Math.min(stage.pingPeriodMs, fault.durationMs / 2);
        stage.sim.after(shareOf(fault, step) * withinMs, () => leave(stage, peer));
        const backMs = (fault.durationMs * (1 + shareOf(fault, step + 100))) / 2;
        stage.sim.after(backMs, () => startUnlessRunning(stage, peer));
      }
      return peers.length > 1;
    },
  },
  /**
   * A fault in which a peer of another cluster reuses the address of a crashed peer. A seed's address is never reused,
   * because by design a peer merges with whichever cluster answers at its seed address.
   */
  "taken-address": {
    weight: 3,
    fire(stage, fault) {
      const { sim, otherSeeds } = stage;
      const peer = firstOf(stage, fault);
      const isSeed = sim.peers.some(({ seedAddresses }) => seedAddresses.includes(peer.address));
      if (otherSeeds.length === 0 || isSeed) return false;
      sim.crash(peer);
      sim.after(fault.durationMs / 4, () => takeAddress(stage, fault, peer));
      return true;
    },
  },
} satisfies Readonly<Record<string, FaultKindSpec>>;
