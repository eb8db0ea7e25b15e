// Records the membership events that a simulated peer emits to its application.

import { expect } from "vitest";
import type { PeerEvent } from "../../../src/index.js";
import type { SimPeer } from "../../../src/simulator/index.js";

/**
 * Starts recording a peer's events. The returned function stops the peer, and returns each event as its type and the
 * member's name.
 */
export function eventsOf({ peer }: SimPeer): () => Promise<readonly string[]> {
  const lines: string[] = [];
  const read = async (events: AsyncIterable<PeerEvent>): Promise<void> => {
    for await (const event of events) {
      if (event.type === "events-dropped") expect.fail("no event was to be dropped");
      lines.push(`${event.type} ${event.member.info.name}`);
    }
  };
  const ended = read(peer.events());
  return async () => {
    void peer.stop();
    await ended;
    return lines;
  };
}
