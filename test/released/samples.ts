// Records the files that a release writes. samples.test.ts opens them with today's code, and states their contents.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BuiltRevision } from "../../scripts/revision.js";
import { atExit } from "../support/at-exit.js";
import { load, settle, simulatorOf } from "./build.js";
import { isSince } from "./releases.js";
import { readFiles, SAMPLES, samplesOf } from "./sample-files.js";
import {
  FAILED_JOURNAL,
  type Files,
  type Incident,
  OLD_COPIES,
  RESTORED_BACKUP,
} from "./store/disks.js";
import { allSettings } from "./stored.js";

const CENTURY_MS = 100 * 365 * 86_400_000;
/** A binary file begins with the name and version of its format. */
const HEADER_BYTES = 12;

/** Each kind of sample, with the first release that writes it. */
const KINDS = [
  { kind: "config", since: "0f4be30", write: writeConfig },
  { kind: "snapshot", since: "0f4be30", write: writeSnapshot },
  { kind: "stopped-map", since: "191ed1c", write: (release) => writeMap(release, "stop") },
  { kind: "crashed-map", since: "3c2cf07", write: (release) => writeMap(release, "crash") },
  { kind: "stopped-store", since: "3c2cf07", write: (release) => writeStore(release, "stop") },
  { kind: "crashed-store", since: "a8614dc", write: (release) => writeStore(release, "crash") },
  { kind: "old-copies", since: "317ca3a", write: simulated(OLD_COPIES) },
  { kind: "failed-journal", since: "317ca3a", write: simulated(FAILED_JOURNAL) },
  { kind: "restored-backup", since: "317ca3a", write: simulated(RESTORED_BACKUP) },
];

/** Records each kind of sample, unless an earlier release wrote files of the same layout. */
export async function recordSamples(release: BuiltRevision): Promise<void> {
  for (const { kind, since, write } of KINDS) {
    if (!isSince(release.name, since)) continue;
    const files = await write(release);
    const known = samplesOf(kind).map(({ folder }) => layoutOf(readFiles(folder)));
    if (known.includes(layoutOf(files))) continue;
    const folder = join(SAMPLES, kind, release.name);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes);
  }
}

/** Describes files without the IDs, times and checksums that differ from one run to the next. */
function layoutOf(files: Files): string {
  const layouts = Array.from(files, ([name, bytes]) =>
    name.includes(".json")
      ? `${name} ${String(bytes).replaceAll(/\b[\da-f]{4,}\b/g, "")}`
      : `${name} ${bytes.toString("hex", 0, HEADER_BYTES)} ${bytes.length}`,
  );
  return layouts.sort().join("\n");
}

function simulated(incident: Incident) {
  return async (release: BuiltRevision) => await incident.write(await simulatorOf(release));
}

async function writeConfig(release: BuiltRevision): Promise<Files> {
  return new Map([["gossip.json", Buffer.from(JSON.stringify(await allSettings(release)))]]);
}

async function writeSnapshot(release: BuiltRevision): Promise<Files> {
  const seed = await start(release);
  const { peer, saved, end } = await start(release);
  await peer.addSeed(seed.peer.address);
  await saved("snapshot.json", seed.peer.address);
  const files = await end("crash");
  await seed.end("stop");
  return new Map([["snapshot.json", files.get("snapshot.json")]]);
}

async function writeMap(release: BuiltRevision, ending: Ending): Promise<Files> {
  const { peer, saved, end } = await start(release);
  const map = peer.map("flags");
  await map.ready();
  for (const key of ["größe", "replaced", "deleted"]) map.set(key, Uint8Array.of(0, 255));
  await saved("maps.bin", "deleted");
  map.delete("deleted");
  map.set("replaced", Uint8Array.of(1));
  if (ending === "crash") await saved("maps.journal", "replaced");
  return await end(ending);
}

async function writeStore(release: BuiltRevision, ending: Ending): Promise<Files> {
  const { peer, end } = await start(release);
  const store = peer.store("sessions");
  for (const key of ["json", "deleted", "cleared/a"]) await store.set(key, { text: "é" });
  await store.set("bytes", Uint8Array.of(0, 255));
  await store.set("expiring", 1, { ttlMs: CENTURY_MS });
  await store.set("expired", 1, { ttlMs: 1_000 });
  await store.increment("count");
  await store.increment("count");
  await store.delete("deleted");
  await store.clear({ prefix: "cleared/" });
  return await end(ending);
}

type Ending = "stop" | "crash";

async function start(release: BuiltRevision) {
  const dataDir = mkdtempSync(join(tmpdir(), "gossip-"));
  atExit(() => rmSync(dataDir, { recursive: true }));
  const { Peer } = await load(release, "gossip");
  const peer = await Peer.start({ address: "127.0.0.1:0", cluster: "sample", dataDir });
  return {
    peer,
    saved: (file: string, text: string) =>
      settle(() => (readFiles(dataDir).get(file)?.includes(text) ? [] : [`${file} lacks ${text}`])),
    /** A crash leaves the files as they are while the peer runs. */
    async end(ending: Ending): Promise<Files> {
      const running = readFiles(dataDir);
      await peer.leave();
      return ending === "crash" ? running : readFiles(dataDir);
    },
  };
}
