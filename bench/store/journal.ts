// What a journal costs one member that holds a whole store: disk, replay and compaction.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { newFolder } from "../support/folder.js";
import type { Figures } from "../support/report.js";
import { newCluster } from "./cluster.js";

function segmentsIn(dataDir: string): string[] {
  return readdirSync(dataDir).filter((name) => name.endsWith(".journal"));
}

export async function journalFigures(keys: number): Promise<Figures> {
  const dataDir = newFolder();
  const sizeOf = (name: string): number =>
    statSync(join(dataDir, name), { throwIfNoEntry: false })?.size ?? 0;
  await using cluster = newCluster();
  const writer = await cluster.add(true, { dataDir });
  await writer.call("fill", keys, ["journalSet"]);
  await cluster.kill([writer]);

  const [member] = cluster.fork(1);
  await member.call("residentBytes");
  const startMs = performance.now();
  await cluster.join(member, true, { dataDir });
  const replayMs = performance.now() - startMs;

  // The keys are overwritten until a compaction has added a segment, and has removed the others.
  let mostBytes = 0;
  const overwriteUntil = async (segments: number): Promise<void> => {
    const isReached = (count: number): boolean => count === segments || count === 1;
    for (let names = segmentsIn(dataDir); !isReached(names.length); names = segmentsIn(dataDir)) {
      mostBytes = Math.max(
        mostBytes,
        names.reduce((sum, name) => sum + sizeOf(name), 0),
      );
      await member.call("rate", "journalSet", 64, keys, 1);
    }
  };
  await overwriteUntil(segmentsIn(dataDir).length + 1);
  await member.call("lateMs");
  const compactedFromMs = performance.now();
  await overwriteUntil(1);
  return {
    "start after kill -9, until the store is ready, ms": replayMs,
    "a compaction under writes, ms": performance.now() - compactedFromMs,
    "event loop delay meanwhile at p99, ms": await member.call<number>("lateMs"),
    "largest size of the files, over the counted bytes":
      mostBytes / (await member.call<number>("journaledBytes")),
  };
}
