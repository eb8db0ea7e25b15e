// What a journal costs one member that holds a whole store: disk, replay and compaction.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Figures } from "../support/report.js";
import { newDataDir, startMember } from "./cluster.js";

function segmentsIn(dataDir: string): string[] {
  return readdirSync(dataDir).filter((name) => name.endsWith(".journal"));
}

export async function journalFigures(keys: number): Promise<Figures> {
  const dataDir = newDataDir();
  const sizeOf = (name: string): number =>
    statSync(join(dataDir, name), { throwIfNoEntry: false })?.size ?? 0;
  const writer = startMember();
  await writer.call("start", [], true, { dataDir });
  await writer.call("fill", keys, ["journalSet"]);
  await writer.stop();

  const member = startMember();
  await member.call("residentBytes");
  const startMs = performance.now();
  await member.call("start", [], true, { dataDir });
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
  const figures = {
    "start after kill -9, until the store is ready, ms": replayMs,
    "a compaction under writes, ms": performance.now() - compactedFromMs,
    "event loop delay meanwhile at p99, ms": await member.call<number>("lateMs"),
    "largest size of the files, over the counted bytes":
      mostBytes / (await member.call<number>("journaledBytes")),
  };
  await member.stop();
  return figures;
}
