// The shared code of the test applications that a `Deployment` controls. Each application is a child process that
// starts a peer with default options.

import { Peer } from "gossip";
import { serve } from "../support/child.js";

/**
 * Runs an application. `setUp` receives the peer before it has joined, and returns the functions that the test can
 * call, which must include `stop`.
 */
export function runApplication(setUp) {
  const functions = {
    async start(seeds, ...args) {
      const peer = await Peer.start({ address: "127.0.0.1:0", seeds });
      functions.rejections = () =>
        Object.fromEntries(Object.entries(peer.stats().rejected).filter(([, count]) => count > 0));
      Object.assign(functions, await setUp(peer, ...args));
      await peer.ready();
      return peer.address;
    },
  };
  serve(functions);
}
