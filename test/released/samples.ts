// Records the files that a release writes. samples.test.ts opens them with today's code, and states their contents.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BuiltRevision } from "../../scripts/revision.js";
import { atExit } from "../support/at-exit.js";
import { RespClient } from "../support/redis/resp-client.js";
import { gossip, load, outputOf, settle, simulatorOf, startAgent } from "./build.js";
import {
  checkRedisKeys,
  checkRedisStream,
  writeRedisKeys,
  writeRedisStream,
} from "./redis-keys.js";
import { readFiles, SAMPLES, samplesOf } from "./sample-files.js";
import {
  FAILED_JOURNAL,
  type Files,
  type Incident,
  OLD_COPIES,
  RESTORED_BACKUP,
} from "./store/disks.js";

const CENTURY_MS = 100 * 365 * 86_400_000;
/** A binary file begins with the name and version of its format. */
const HEADER_BYTES = 12;

const KINDS = [
  { kind: "snapshot", write: writeSnapshot },
  { kind: "stopped-map", write: (release) => writeMap(release, "stop") },
  { kind: "crashed-map", write: (release) => writeMap(release, "crash") },
  { kind: "stopped-store", write: (release) => writeStore(release, "stop") },
  { kind: "crashed-store", write: (release) => writeStore(release, "crash") },
  { kind: "stopped-redis", write: (release) => writeRedis(release, "stop") },
  { kind: "crashed-redis", write: (release) => writeRedis(release, "crash") },
  { kind: "exported-redis", write: (release) => writeRedis(release, "export") },
  { kind: "old-copies", write: simulated(OLD_COPIES) },
  { kind: "failed-journal", write: simulated(FAILED_JOURNAL) },
  { kind: "restored-backup", write: simulated(RESTORED_BACKUP) },
];

/** Records each kind of sample, unless an earlier release wrote files of the same layout. */
export async function recordSamples(release: BuiltRevision): Promise<void> {
  for (const { kind, write } of KINDS) {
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

async function writeRedis(release: BuiltRevision, ending: Ending | "export"): Promise<Files> {
  const dataDir = newFolder();
  const flags = ["--redis", "127.0.0.1:0", "--cluster", "sample", "--data-dir", dataDir];
  await using agent = await startAgent(release, [...flags, "--admin-stores"]);
  const { redis } = JSON.parse(await agent.child.lines.next((text) => text.includes('"redis":')));
  const client = await RespClient.connect(redis);
  await writeRedisKeys(client);
  await writeRedisStream(client);
  await checkRedisKeys(client);
  await checkRedisStream(client);
  client.socket.destroy();
  if (ending === "export") {
    const command = gossip(release, ["store", "export", "redis", "--admin", agent.admin]);
    return new Map([["redis.jsonl", Buffer.from(await outputOf(command))]]);
  }
  agent.child.kill(ending === "crash" ? "SIGKILL" : "SIGTERM");
  await agent.child.ended;
  return readFiles(dataDir);
}

type Ending = "stop" | "crash";

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "gossip-"));
  atExit(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function start(release: BuiltRevision) {
  const dataDir = newFolder();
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
