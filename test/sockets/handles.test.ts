// Checks that stopped peers leave no timer, socket or pending promise behind, so that the process can exit.

import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { LOADER, startNode } from "../support/child.js";
import type { Leftovers } from "../support/hundred-peers.js";
import { testEach } from "../support/test-sets.js";

const SCRIPT = fileURLToPath(new URL("../support/hundred-peers.ts", import.meta.url));
const ROOT = fileURLToPath(new URL("../..", import.meta.url));
/** The time limit for the child process. A busy machine needs much of this time to start and join a hundred peers. */
const END_BOUND_MS = 120_000;

testEach({ quick: [20], slow: [100] })(
  "%i peers that are started and stopped in one process leave no resources or pending promises behind",
  async (count) => {
    await using child = startNode([...LOADER, SCRIPT, String(count)], {
      cwd: ROOT,
      env: { TSX_TSCONFIG_PATH: "tsconfig.base.json" },
      // A leaked handle could keep the process from exiting.
      timeout: END_BOUND_MS,
    });
    const { code, stdout: output, stderr: errors } = await child.ended;

    expect(errors).toBe("");
    const leftovers = JSON.parse(output) as Leftovers;
    expect(leftovers.peers).toBeGreaterThanOrEqual(count);
    expect(leftovers.promises).toBeGreaterThan(3 * count);
    expect(remaining(leftovers)).toEqual([]);
    expect(leftovers.pending).toEqual([]);
    expect(leftovers.unexpected).toEqual([]);
    // The script does not call `process.exit`, so this shows that nothing kept the process alive.
    expect(code).toBe(0);
  },
);

/**
 * Returns the Node.js resources that are active after the peers have stopped and were not active before they
 * started. Resources that have disappeared, such as those of the TypeScript loader, are ignored.
 */
function remaining({ resourcesBefore, resourcesAfter }: Leftovers): string[] {
  const known = [...resourcesBefore];
  return resourcesAfter.filter((resource) => {
    const index = known.indexOf(resource);
    if (index >= 0) known.splice(index, 1);
    return index < 0;
  });
}
