// An Express server with a cluster-wide rate limit that may be exceeded by a configured tolerance.

import { once } from "node:events";
import express from "express";
import { rateLimit } from "express-rate-limit";
import { Peer } from "gossip";
import { expressRateLimitStore } from "gossip/rate-limit";
import { serve } from "../support/child.js";

let peer: Peer;

serve({
  async start(seeds: string[]) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    return peer.address;
  },
  async listen(memberCount: number, limit: number, tolerance: number) {
    await peer.waitFor(() => peer.members().size === memberCount);
    const store = expressRateLimitStore(peer, { tolerance, timeoutMs: 30_000 });
    await peer.ready();
    const server = express()
      .use(rateLimit({ store, limit, windowMs: 3_600_000 }))
      .use((_request, response) => response.end())
      .listen(0, "127.0.0.1");
    await once(server, "listening");
    return server.address().port;
  },
});
