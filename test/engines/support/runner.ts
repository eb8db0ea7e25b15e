// A candidate for a singleton with a lease. Its function writes to a store, which is the parent process.

import { setTimeout as sleep } from "node:timers/promises";
import { Peer } from "gossip";
import { kubernetesLease } from "gossip/kubernetes";
import { postgresLease } from "gossip/postgres";
import pg from "pg";
import { serve } from "../../support/child.js";

/** Each call to the engine has a quarter of this, which on a busy machine must suffice for a new connection. */
const durationMs = 4_000;
const errors: string[] = [];
let peer: Peer;
let job: { isRunning: boolean };
let reads = 0;
let lastToken = 0;

serve({
  async start(options, { postgres, kubernetes }) {
    peer = await Peer.start(options);
    const store = postgres
      ? postgresLease(
          new pg.Pool(postgres).on("error", () => {}),
          { durationMs },
        )
      : kubernetesLease({ ...(kubernetes as object), durationMs });
    const read: typeof store.read = (name, signal) => {
      reads += 1;
      return store.read(name, signal);
    };
    job = peer.singleton(
      "faults",
      async ({ signal, token }) => {
        const run = process.hrtime.bigint();
        lastToken = token;
        // It writes before it looks at the signal, as a function does that is paused between the two.
        do {
          process.send?.({ run, token });
          await sleep(25);
        } while (!signal.aborted);
        process.send?.({ run, token });
      },
      { lease: { ...store, read }, onError: (error) => errors.push(error.message) },
    );
  },
  /** Stops this process if its function runs, in one step with that check. Prints the run's token, or 0. */
  pauseRun() {
    console.log(String(job.isRunning ? lastToken : 0));
    if (job.isRunning) process.kill(process.pid, "SIGSTOP");
  },
  status: () => ({
    isRunning: job.isRunning,
    isHolder: peer.stats().shardsOpen === 1,
    members: peer.members().size,
    candidates: peer.shardStats()[0]?.candidates.length,
    reads,
    errors,
  }),
});
