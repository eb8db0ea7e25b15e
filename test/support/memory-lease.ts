// An in-memory store for the leases of singletons. Each call first awaits `gate`, so that a test can make the call fail
// or hang.

import type { Lease, StoredLease } from "gossip";

export function memoryLease(
  records: Map<string, StoredLease>,
  gate: () => unknown = () => {},
): Lease {
  return {
    durationMs: 1_000,
    async read(name) {
      await gate();
      return records.get(name);
    },
    async write(name, record, revision) {
      await gate();
      if (records.get(name)?.revision !== revision) return undefined;
      const next = String(Number(revision ?? 0) + 1);
      records.set(name, { ...record, revision: next });
      return next;
    },
  };
}
