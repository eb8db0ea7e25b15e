// In development, Nitro starts a new worker thread at each save. Stop schedules and subscriptions in the close hook, so
// that they do not run while their peer leaves.

import { shutDown } from "gossip/http";

export default defineNitroPlugin((nitro) => {
  if (services === undefined) return;
  const { peer, task } = services;
  nitro.hooks.hook("close", async () => {
    await task.destroy();
    // A reload sends no signal.
    if (import.meta.dev) await shutDown(peer);
  });
});
