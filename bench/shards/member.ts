// One member of the shards benchmark. Times are milliseconds since 1970, which the processes of one machine share.

import { Peer, type Shards } from "gossip";
import { serve } from "../../test/support/child.js";

const now = (): number => performance.timeOrigin + performance.now();
let peer: Peer;
let shards: Shards<Uint8Array>;
const opened = new Map<number, number>();
const closed = new Map<number, number>();

serve({
  async start(seeds: string[]) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    peer.handle("get", {}, () => 1);
    await peer.ready();
    return peer.address;
  },
  hold(count: number, stateBytes: number) {
    shards = peer.shards("bench", {
      count,
      open: (shard, bytes) => {
        opened.set(shard, now());
        return bytes ?? new Uint8Array(stateBytes);
      },
      close: (state, shard) => {
        closed.set(shard, now());
        return state;
      },
    });
    shards.handle("get", {}, () => 1);
    peer.singleton("bench", () => void opened.set(-1, now()));
  },
  async rate(to: string | null, count: number, forMs: number) {
    shards ??= peer.shards("bench", { count });
    const endMs = now() + forMs;
    let answered = 0;
    const lane = async (): Promise<void> => {
      for (; now() < endMs; answered += 1) {
        await (to === null
          ? shards.request(`key-${answered}`, "get", 1)
          : peer.request(to, "get", 1));
      }
    };
    await Promise.all(Array.from({ length: 64 }, lane));
    return (1_000 * answered) / forMs;
  },
  cordon: () => peer.cordon(),
  uncordon: () => peer.uncordon(),
  open: () => peer.stats().shardsOpen,
  times: () => ({ opened: [...opened], closed: [...closed] }),
  bytes: () => Object.values(peer.stats().bytesOut).reduce((sum, each) => sum + each, 0),
});
