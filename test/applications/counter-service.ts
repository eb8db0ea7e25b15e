// A service with sharded counters and one singleton. Each process increments only its own keys, so it knows what every
// answer must be.

import { deserialize, serialize } from "node:v8";
import { runApplication } from "./application.js";

runApplication((peer, isHolder) => {
  const faults: string[] = [];
  const onError = (error) => faults.push(error.message);
  const holding = {
    open: (_, bytes) => (bytes ? deserialize(bytes) : new Map()),
    close: (counts) => serialize(counts),
    onError,
  };
  const counters = peer.shards("counters", { count: 256, ...(isHolder ? holding : {}) });
  if (isHolder) {
    counters.handle("add", {}, (counts, _, { key }) =>
      counts.set(key, (counts.get(key) ?? 0) + 1).get(key),
    );
    peer.singleton("job", () => {}, { onError });
  }
  const counts = new Map();
  let [acknowledged, isLoading] = [0, false];
  let load: Promise<unknown> = Promise.resolve();
  const increment = async (lane) => {
    for (let turn = 0; isLoading; turn += 1) {
      const key = `${peer.address} ${lane} ${turn % 128}`;
      const expected = (counts.get(key) ?? 0) + 1;
      const answer = await counters.request(key, "add").catch((error) => error.message);
      if (answer !== expected) faults.push(`${key}: ${answer} instead of ${expected}`);
      counts.set(key, expected);
      acknowledged += 1;
    }
  };
  return {
    load() {
      isLoading = true;
      load = Promise.all(Array.from({ length: 8 }, (_, lane) => increment(lane)));
    },
    acknowledged: () => acknowledged,
    open: () => peer.stats().shardsOpen,
    async stop() {
      isLoading = false;
      await load;
      await peer.leave();
      return faults;
    },
  };
});
