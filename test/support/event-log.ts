// Collects the membership events of a peer for assertions.

import type { Peer, PeerEvent } from "gossip";
import { expect } from "vitest";
import { eventually } from "./eventually.js";

/** Records a peer's events from the creation of this object until the peer stops. */
export class EventLog {
  readonly events: PeerEvent[] = [];
  /** Resolves when the event stream has ended. */
  readonly ended: Promise<void>;

  constructor(peer: Peer) {
    this.ended = this.#read(peer.events());
  }

  /** The events so far as lines such as `member-joined peer1`, without suspicions, refutations and warnings. */
  get lines(): string[] {
    return this.events.filter((event) => !isTimingDependent(event)).map(lineOf);
  }

  /** Like `lines`, but only for the member with the given address. */
  about(address: string): string[] {
    const events = this.events.filter(
      (event) => event.type !== "events-dropped" && event.member.address === address,
    );
    return events.filter((event) => !isTimingDependent(event)).map(lineOf);
  }

  /** Waits for an event whose text form equals `line`, such as `member-joined peer1`, and returns that event. */
  waitFor(line: string, boundMs?: number): Promise<PeerEvent> {
    return eventually(() => {
      expect(this.events.map(lineOf)).toContain(line);
      return this.events.find((event) => lineOf(event) === line) ?? expect.fail(line);
    }, boundMs);
  }

  async #read(events: AsyncIterable<PeerEvent>): Promise<void> {
    const blocked = new Set<string>();
    for await (const event of events) {
      if (event.type === "member-updated") {
        // Skip the two updates that a detector worker thread causes when the application's thread is blocked: one to
        // "not serving", and one back to "serving". They occur at random on a busy machine.
        const { address, reason } = event.member;
        const wasBlocked = blocked.delete(address);
        if (reason === "its event loop is blocked") blocked.add(address);
        if (wasBlocked !== blocked.has(address)) continue;
      }
      this.events.push(event);
    }
  }
}

/** Returns whether an event is a suspicion, refutation or warning. Whether these occur depends on timing. */
function isTimingDependent({ type }: PeerEvent): boolean {
  return (
    type === "member-suspected" ||
    type === "suspicion-cleared" ||
    type === "self-refuted" ||
    type === "peer-warned"
  );
}

function lineOf(event: PeerEvent): string {
  return event.type === "events-dropped"
    ? `events-dropped ${event.count}`
    : `${event.type} ${event.member.info.name}`;
}
