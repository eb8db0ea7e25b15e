// Checks that the info (name and metadata) that an application writes appears immediately at its own peer, and
// eventually in every other peer's list. It compares against what the application wrote, never against the protocol's
// own copy.

import type { PeerInfo } from "../../base/core/members/record.js";
import type { StepObserver } from "../world/observers.js";
import type { SimPeer } from "../world/sim-peer.js";
import type { Simulator } from "../world/simulator.js";
import type { Violate } from "./violation.js";

/**
 * Remembers the name and metadata that each peer's application wrote last, and checks that the peers' member lists show
 * them.
 */
export class WrittenInfoChecker implements StepObserver {
  readonly #violate: Violate;
  readonly #words = new Map<SimPeer, PeerInfo>();
  /** The peers whose application has written a new name or metadata that has not been checked yet. */
  readonly #fresh = new Set<SimPeer>();

  constructor(sim: Simulator, violate: Violate) {
    this.#violate = violate;
    for (const peer of sim.running) this.onStart(peer);
  }

  /** Returns the name and metadata that the peer's application wrote last. */
  of(peer: SimPeer): PeerInfo | undefined {
    return this.#words.get(peer);
  }

  onStart(peer: SimPeer): void {
    this.#words.set(peer, { name: peer.name });
    this.#fresh.add(peer);
  }

  /**
   * Records the name and metadata that a peer's application wrote. For a peer that uses the legacy protocol, only the
   * name is recorded, because that protocol carries no metadata.
   */
  onInfoWritten(peer: SimPeer, info: PeerInfo): void {
    this.#words.set(peer, peer.core === undefined ? info : { name: info.name });
    this.#fresh.add(peer);
  }

  onStep(): void {
    if (this.#fresh.size === 0) return;
    for (const peer of this.#fresh) if (peer.isRunning) this.#checkSelf(peer);
    this.#fresh.clear();
  }

  /**
   * Checks that every peer lists the latest name and metadata of every other peer. Call it when all peers agree on the
   * member list.
   */
  checkAll(groups: readonly (readonly SimPeer[])[]): void {
    for (const group of groups) {
      for (const observer of group) {
        this.#checkSelf(observer);
        const members = observer.peer.members();
        for (const subject of group) {
          if (sameInfo(members.get(subject.advertised)?.info, this.#words.get(subject))) continue;
          const said = textOf(this.#words.get(subject));
          const listed = textOf(members.get(subject.advertised)?.info);
          this.#violate(
            "own-words",
            `${observer.address} lists ${listed} of ${subject.address}, whose application said ${said}`,
            { observer: observer.address, subject: subject.address },
          );
        }
      }
    }
  }

  #checkSelf(peer: SimPeer): void {
    if (peer.isLeaving || sameInfo(peer.peer.info, this.#words.get(peer))) return;
    const [is, said] = [textOf(peer.peer.info), textOf(this.#words.get(peer))];
    this.#violate("own-words", `${peer.address} says ${is}, and its application said ${said}`, {
      observer: peer.address,
      subject: peer.address,
    });
    // Take the peer's actual name and metadata as the expected value from here on, so that this mismatch is reported
    // only once.
    this.#words.set(peer, peer.peer.info);
  }
}

/** True if both infos have the same name and the same metadata. */
export function sameInfo(a: PeerInfo | undefined, b: PeerInfo | undefined): boolean {
  if (a === undefined || b === undefined || a.name !== b.name) return false;
  const [ours, theirs] = [Object.entries(a.metadata ?? {}), b.metadata ?? {}];
  if (ours.length !== Object.keys(theirs).length) return false;
  return ours.every(([key, value]) => Object.hasOwn(theirs, key) && sameValue(value, theirs[key]));
}

function sameValue(a: string | Uint8Array, b: string | Uint8Array | undefined): boolean {
  if (typeof a === "string" || typeof b === "string" || b === undefined) return a === b;
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}

function textOf(info: PeerInfo | undefined): string {
  if (info === undefined) return "nothing";
  const keys = Object.keys(info.metadata ?? {});
  return keys.length === 0
    ? JSON.stringify(info.name)
    : `${JSON.stringify(info.name)} with ${keys}`;
}
