// A worker process that runs some peers of the real cluster, and reports each change of their member lists to its
// parent.

import { Peer } from "../../src/index.js";
import { serve } from "../support/child.js";
import { nowMs, PEER_OPTIONS } from "./cluster.js";

/** A change of the member list of peer `index`. `name` is undefined if the member was removed. */
export interface ListChange {
  readonly index: number;
  readonly address: string;
  readonly name: string | undefined;
  readonly atMs: number;
}

const peers = new Map<number, Peer>();

async function watch(index: number, peer: Peer): Promise<void> {
  for await (const event of peer.events()) {
    if (event.type === "events-dropped") throw new Error("events were dropped");
    const { address, info, status } = event.member;
    const name = status === "live" ? info.name : undefined;
    process.send?.({ index, address, name, atMs: nowMs() });
  }
}

serve({
  async start(index: number, seeds: string[]) {
    const info = { name: `peer-${index}` };
    const peer = await Peer.start({ ...PEER_OPTIONS, address: "127.0.0.1:0", info, seeds });
    peers.set(index, peer);
    void watch(index, peer);
    return peer.address;
  },
  /** Returns the time of the update. */
  update(index: number, name: string) {
    const atMs = nowMs();
    peers.get(index)?.updateInfo({ name });
    return atMs;
  },
  /** Stops a peer without announcing it, to simulate a crash. Returns the time of the crash. */
  async stop(index: number) {
    const atMs = nowMs();
    await peers.get(index)?.stop();
    return atMs;
  },
});
