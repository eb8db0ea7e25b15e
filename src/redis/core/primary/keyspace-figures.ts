// Describes the keyspace for INFO.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { KeyspaceFigures } from "../batch-format.js";
import { storedScripts } from "../commands/script-cache.js";
import { DATABASE_COUNT, databaseIn, expiryIn, HEAD_START_BYTES } from "../data/stored-format.js";
import type { CommandRunner } from "./command-runner.js";
import { timerCountsIn } from "./field-timers.js";

const SAMPLED_RECORDS = 200;

export function keyspaceFiguresOf(view: AtomicView, runner: CommandRunner): KeyspaceFigures {
  const { keyspace, log } = runner;
  const { usedBytes, maxBytes, whenFull, backupCount } = view;
  const ttls = sampledTtls(view, runner);
  const timerCounts = timerCountsIn(view.counts());
  const scripts = storedScripts(keyspace).map((value) => value.sequence(0));
  return {
    databases: ttls.map((sample, database) => ({
      ...keyspace.countsOf(database),
      withFieldLifetimes: timerCounts[database] ?? 0,
      averageTtlMs: Math.round(sample.reduce((sum, ms) => sum + ms, 0) / (sample.length || 1)),
    })),
    usedBytes: usedBytes - log.bytes,
    maxBytes,
    whenFull,
    backupCount,
    trashCount: keyspace.trash.size,
    scriptCount: scripts.reduce((sum, { size }) => sum + size, 0),
    scriptBytes: scripts.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/** Returns the remaining lifetimes of some keys, for each database. */
function sampledTtls(view: AtomicView, { keyspace, random }: CommandRunner): number[][] {
  const ttls = Array.from({ length: DATABASE_COUNT }, (): number[] => []);
  const cursor = keyspace.totals().keys > SAMPLED_RECORDS ? view.cursorAt(random() * 0.9) : 0;
  view.scan(cursor, SAMPLED_RECORDS, HEAD_START_BYTES, (key, start) => {
    const database = databaseIn(key);
    if (database === undefined) return;
    const ttlMs = Number(expiryIn(start) ?? 0) - keyspace.nowMs;
    if (ttlMs > 0) ttls[database]?.push(ttlMs);
  });
  return ttls;
}
