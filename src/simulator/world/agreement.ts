// Whether the peers of a simulation agree on their member lists, and how two of them differ.

import { sameFingerprint } from "../../base/core/members/fingerprint.js";
import { SimOriginal } from "./original.js";
import type { Processes, SimProcess } from "./processes.js";
import type { SimPeer } from "./sim-peer.js";

/**
 * True if the running peers have equal and complete member lists. A complete list contains all of these peers, and
 * every simulated legacy peer that can be discovered.
 */
export function listEachOther(running: readonly SimPeer[], processes: Processes): boolean {
  const peers = running.filter(({ hasYielded }) => !hasYielded);
  const first = peers[0]?.fingerprint;
  if (first === undefined) return true;
  const [{ listSize } = { listSize: 0 }] = peers;
  const areAlike = peers.every((peer) => {
    const { fingerprint } = peer;
    if (fingerprint === undefined || !sameFingerprint(fingerprint, first)) return false;
    return peer.listSize === listSize;
  });
  if (!areAlike) return false;
  // Count distinct addresses, because two processes that advertise the same address are listed as one member.
  const addresses = new Set(peers.map(({ advertised }) => advertised)).size;
  const originals = processes.originals.filter((original) => canBeFound(original, processes));
  if (listSize === addresses + originals.length) return true;
  return listSize === addresses + originals.filter((each) => leadsToOurs(each, processes)).length;
}

/**
 * Whether a simulated legacy peer can be discovered. It cannot if it has stopped dialling and none of this library's
 * peers remembers it.
 */
function canBeFound(original: SimOriginal, { running }: Processes): boolean {
  if (!original.isRunning) return false;
  if (!original.isAlone && !original.isStuck) return true;
  return running.some((peer) => peer.remembers(original.address));
}

/**
 * Whether a simulated legacy peer is connected to one of this library's peers, directly or through other legacy peers
 * that it lists. It may not be: legacy peers that started while none of this library's peers was running may have found
 * only each other, and they never look for further members.
 */
function leadsToOurs(original: SimOriginal, processes: Processes): boolean {
  const { running } = processes;
  const met = new Set<SimProcess>([original]);
  for (const each of met) {
    if (!(each instanceof SimOriginal)) return true;
    if (running.some((peer) => peer.remembers(each.address))) return true;
    for (const address of each.listed()) {
      const other = processes.at(address);
      if (other?.isRunning) met.add(other);
    }
  }
  return false;
}

/**
 * Compares the first running peer's member list with those of the other peers, and describes the first difference.
 * Returns undefined if all lists agree.
 */
export function firstDifference({ running, all }: Processes): string | undefined {
  const [first, ...others] = running;
  if (first === undefined) return undefined;
  for (const other of others) {
    for (const { address } of all) {
      const [ours, theirs] = [saidOf(address, first), saidOf(address, other)];
      if (ours === theirs) continue;
      return `of ${address}, ${first.address} says ${ours}, ${other.address} says ${theirs}`;
    }
  }
  return undefined;
}

/** Describes the name and version that a peer lists for an address. */
function saidOf(address: string, peer: SimPeer): string {
  for (const { address: listed, info, version } of peer.peer.members().values()) {
    if (listed === address) return `${JSON.stringify(info.name)} at version ${version}`;
  }
  return "nothing";
}
