// A process with the three adapters at their default options. Its argument is a built checkout.

import { serve } from "../../test/support/child.js";

const HOUR_MS = 3_600_000;
const [root] = process.argv.slice(2);
const { Peer } = await import(`${root}/dist/index.js`);
const { sessionStore } = await import(`${root}/dist/adapters/express-session.js`);
const { keyvStore } = await import(`${root}/dist/adapters/keyv.js`);
const { expressRateLimitStore } = await import(`${root}/dist/adapters/rate-limit.js`);
let peer: import("gossip").Peer;
let sessions: ReturnType<typeof sessionStore>;
let cache: ReturnType<typeof keyvStore>;
let counters: ReturnType<typeof expressRateLimitStore>;

const times = <Result>(count: number, call: (index: number) => Result): Result[] =>
  Array.from({ length: count }, (_, index) => call(index));

serve({
  async start(seeds: string[]) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    sessions = sessionStore(peer);
    cache = keyvStore(peer);
    counters = expressRateLimitStore(peer);
    // No counter expires during a benchmark.
    counters.init({ windowMs: HOUR_MS });
    // By then the adapters have opened their stores.
    await peer.ready();
    await Promise.all(peer.storeStats().map(({ name }) => peer.store(name).ready()));
    return peer.address;
  },
  async useEachAdapter() {
    await counters.increment(peer.address);
    await sessions.set(peer.address, { user: "ada" });
    await cache.set(peer.address, "a page", HOUR_MS);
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
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
  peakBytes: () => 1_024 * process.resourceUsage().maxRSS,
  leave: () => peer.leave(),
});
