// One replica of the flood, with the three adapters at their default options.

import { Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { keyvStore } from "gossip/keyv";
import { expressRateLimitStore } from "gossip/rate-limit";
import { serve } from "../../test/support/child.js";

const HOUR_MS = 3_600_000;
const starting = Peer.start({ address: "127.0.0.1:0", seeds: process.argv.slice(2) });
const [sessions, cache] = [sessionStore(starting), keyvStore(starting)];
const counters = expressRateLimitStore(starting);
// No counter expires during the flood.
counters.init({ windowMs: HOUR_MS });

const times = <Result>(count: number, call: (index: number) => Result): Result[] =>
  Array.from({ length: count }, (_, index) => call(index));

serve({
  async ready() {
    const peer = await starting;
    // By then the adapters have opened their stores.
    await peer.ready();
    await Promise.all(peer.storeStats().map(({ name }) => peer.store(name).ready()));
    return peer.address;
  },
  async logIn(users: number) {
    await Promise.all(times(users, (user) => sessions.set(`user ${user}`, { user })));
  },
  async lostSessions(users: number) {
    const found = await Promise.all(times(users, (user) => sessions.get(`user ${user}`)));
    return found.filter((session, user) => session?.user !== user).length;
  },
  /** Gives the number of failed calls. */
  async flood(batch: number, size: { keys: number; values: number; valueBytes: number }) {
    const results = await Promise.allSettled([
      ...times(size.keys, (index) => counters.increment(`${batch}.${index}`)),
      ...times(size.values, (index) => cache.set(`${batch}.${index}`, "v".repeat(size.valueBytes))),
    ]);
    return results.filter(({ status }) => status === "rejected").length;
  },
  peakBytes: () => 1_024 * process.resourceUsage().maxRSS,
  leave: async () => await (await starting).leave(),
});
