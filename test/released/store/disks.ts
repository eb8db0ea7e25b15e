// Checks that one build can open the store files that another build left after an incident. Each build runs in its own
// simulator, where a disk can fail, and the files are copied between the simulators.

import { deepEqual, match } from "node:assert/strict";
import type { BuiltRevision } from "../../../scripts/revision.js";
import { settle } from "../../simulated/support/settle.js";
import { load } from "../build.js";

const KEYS = Array.from({ length: 100 }, (_, index) => `key-${index}`);

/**
 * Checks that stale and forked store files are reconciled across two builds. Two members write the files with the build
 * `writer`. The build `reader` must open the files of the member that left first as possibly stale, and then writes to
 * them. Back on `writer`, the files of the member that left last must supersede those writes.
 */
export async function openOldCopies(writer: BuiltRevision, reader: BuiltRevision) {
  const before = await worldOf(writer);
  for (const index of [0, 1]) await before.start(index);
  await before.write("old");
  const old = await before.leave(0);
  await before.write("new");
  const current = await before.leave(1);

  const after = await worldOf(reader, before);
  await after.start(0, old);
  await after.expect("old", /may be missing or old/);
  await after.write("guessed");
  const forked = await after.leave(0);

  const back = await worldOf(writer, after);
  await back.start(0, forked);
  await back.expect("guessed", /^$/);
  await back.start(1, current);
  await back.expect("new", /lost their latest writes/);
}

/**
 * Checks that the build `reader` can recover a journal that the build `writer` left on a full disk. The keys that were
 * written before the disk filled up must be restored.
 */
export async function openFailedJournal(writer: BuiltRevision, reader: BuiltRevision) {
  const before = await worldOf(writer);
  await before.start(0);
  await before.write("journaled");
  before.sim.fillDisk(before.sim.peer(0));
  await before.write("only in memory");
  const files = before.filesOf(0);
  match([...files.keys()].join(), /store-\w+\.\d+\.old/);

  const after = await worldOf(reader, before);
  await after.start(0, files);
  await after.expect("journaled", /was stale/);
}

/**
 * Checks that a store detects that a backup of its files was restored on top of newer files, and loads the backup's
 * data. Only the store's manifest file (`snapshot.json.store-*`) shows which files are the backup.
 */
export async function restoreBackup(writer: BuiltRevision, reader: BuiltRevision) {
  const before = await worldOf(writer);
  await before.start(0);
  await before.write("backed up");
  const backup = await before.leave(0);
  await before.start(0);
  await before.write("later");
  const later = await before.leave(0);
  const [, manifest] = [...backup].find(([name]) => name.startsWith("snapshot.json.store-"));
  match(String(Buffer.concat(manifest.chunks)), /^\d+ stopped\n$/);

  const after = await worldOf(reader, before);
  await after.start(0, new Map([...later, ...backup]));
  await after.expect("backed up", /a backup has been copied/);
}

/**
 * Creates a simulation of two machines that run `build`. Its clock continues from the simulation `earlier`, if given.
 * Store calls go through the last running member.
 */
async function worldOf(build: BuiltRevision, earlier?) {
  const { Simulator } = await load(build, "gossip/simulator");
  const seed = (earlier?.sim.seed ?? 0) + 1;
  const sim = new Simulator({ seed, peers: 2, start: "stopped", options: { dataDir: "data" } });
  await sim.runForAsync(earlier?.sim.nowMs ?? 0);
  const reports: string[] = [];
  const onError = ({ message }) => reports.push(message);
  const store = () => sim.running.at(-1).peer.store("sessions", { onError });
  const each = (call) => settle(sim, Promise.all(KEYS.map(call)));
  const filesOf = (index: number) => sim.peer(index).files.clone().files;
  return {
    sim,
    filesOf,
    async start(index: number, files = new Map()) {
      for (const [name, file] of files) sim.peer(index).files.files.set(name, file);
      sim.restart(sim.peer(index), { seeds: sim.running.map(({ address }) => address) });
      store();
      await sim.runForAsync(15_000);
    },
    async leave(index: number) {
      await settle(sim, sim.peer(index).peer.leave());
      return filesOf(index);
    },
    write: (value: string) => each((key) => store().set(key, value)),
    async expect(value: string, report: RegExp) {
      deepEqual([...new Set(await each((key) => store().get(key)))], [value]);
      match(reports.join(), report);
    },
  };
}
