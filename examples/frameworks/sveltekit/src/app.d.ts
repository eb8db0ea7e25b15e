// svelte-check needs these declarations, also for JavaScript files.

import type { Peer, Store } from "gossip";
import type { ScheduledTask } from "node-cron";

declare global {
  var reportTask: ScheduledTask | undefined;
  // biome-ignore lint/style/noNamespace: SvelteKit looks for its types in this namespace.
  namespace App {
    interface Locals {
      peer: Peer;
      sessions: Store<undefined, { visits: number }>; // no schema, and the type of the values
      sessionId: string;
    }
  }
}
