// Declares fault tests. Each test gets its own cluster, and a row in the table that is printed at the end of the run.

import { type TestOptions, test } from "vitest";
import { type ClusterSetup, FaultCluster } from "./fault-cluster.js";

/** One test's row in the table of faults and observations that is printed after all fault tests. */
interface FaultRow {
  readonly fault: string;
  /** Lines that describe what the test did and what the agents observed. */
  readonly story: readonly string[];
}

declare module "vitest" {
  interface TaskMeta {
    faultRow?: FaultRow;
  }
}

/** The default number of hosts. */
const HOSTS = 6;
/**
 * The timeout of a whole fault test, long enough for the hundreds of restarts in restarts.test.ts on a busy machine.
 * The waits of `FaultCluster` have their own shorter timeouts.
 */
const TEST_TIMEOUT_MS = 480_000;

/** Declares a fault test, which by default runs concurrently with the other tests of its file. */
export function faultTest(
  fault: string,
  {
    tags = [],
    concurrent = true,
    ...setup
  }: Partial<ClusterSetup> & Pick<TestOptions, "tags" | "concurrent">,
  run: (cluster: FaultCluster) => Promise<void>,
): void {
  test(fault, { tags, concurrent, timeout: TEST_TIMEOUT_MS }, async ({ task }) => {
    const cluster = await FaultCluster.start({ hosts: HOSTS, ...setup });
    let hasPassed = false;
    try {
      await run(cluster);
      await cluster.expectMessages();
      hasPassed = true;
    } finally {
      const where = hasPassed ? [] : [`FAILED; the agents' logs: ${cluster.folder}`];
      task.meta.faultRow = { fault, story: [...cluster.sightings.story(), ...where] };
      await cluster.end({ keepsLogs: !hasPassed });
    }
  });
}
