// A child process that competes to run a singleton with a lease. The singleton's function sends its writes to the
// parent process, which acts as a database that checks fencing tokens.

import { setTimeout as sleep } from "node:timers/promises";
import { Peer } from "gossip";
import { kubernetesLease } from "gossip/kubernetes";
import { postgresLease } from "gossip/postgres";
import pg from "pg";
import { serve } from "../../support/child.js";

/**
 * The lease's duration. Each call to the lease backend times out after a quarter of this duration. That timeout must be
 * long enough to open a new connection on a busy machine.
 */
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
        // Write before checking the signal. This imitates a function that is paused between its check and its write.
        do {
          process.send?.({ run, token });
          await sleep(25);
        } while (!signal.aborted);
        process.send?.({ run, token });
      },
      { lease: { ...store, read }, onError: (error) => errors.push(error.message) },
    );
  },
  /**
   * If the singleton's function is running, prints its fencing token and suspends this process. Both steps are
   * synchronous, so the function cannot stop between them. If the function is not running, prints 0.
   */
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
