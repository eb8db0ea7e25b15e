// Temporary folders for data directories and other files.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { atExit } from "../../test/support/at-exit.js";

const root = mkdtempSync(join(tmpdir(), "gossip-bench-"));
// Cleanups run in reverse order, so the children that write here are killed first.
atExit(() => rmSync(root, { recursive: true, force: true, maxRetries: 3 }));

/** Creates an empty folder, which is removed when this process exits. */
export function newFolder(): string {
  return mkdtempSync(join(root, "data-"));
}
