// Creates the memory accounting object that a shard's `Copy` needs, for tests that have no store.

import { UNLIMITED_MEMORY } from "../../../src/base/system/process-memory.js";
import type { Usage } from "../../../src/store/core/copy/copy.js";
import { MemoryGuard } from "../../../src/store/core/memory/memory-guard.js";
import { Slabs } from "../../../src/store/core/memory/slabs.js";

export function emptyUsage(): Usage {
  return {
    guard: new MemoryGuard(UNLIMITED_MEMORY),
    slabs: new Slabs(UNLIMITED_MEMORY, () => {}),
    hashSeed: 1,
    recordBytes: 0,
    heldBytes: 0,
    receiptBytes: 0,
  };
}
