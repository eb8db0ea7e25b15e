// A process with the three adapters, each of which has been used. Its arguments are a build's folder and the seeds.

import { serve } from "../../test/support/child.js";

const HOUR_MS = 3_600_000;
const [folder, ...seeds] = process.argv.slice(2);
const { Peer } = await import(`${folder}/dist/index.js`);
const { sessionStore } = await import(`${folder}/dist/adapters/express-session.js`);
const { keyvStore } = await import(`${folder}/dist/adapters/keyv.js`);
const { expressRateLimitStore } = await import(`${folder}/dist/adapters/rate-limit.js`);

serve({
  async start() {
    const peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    const counters = expressRateLimitStore(peer);
    counters.init({ windowMs: HOUR_MS });
    await counters.increment(peer.address);
    await sessionStore(peer).set(peer.address, { user: "ada" });
    await keyvStore(peer).set(peer.address, "a page", HOUR_MS);
    return peer.address;
  },
  cpuMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
});
