// Checks that one build can open the store files that another build left after an incident. Each build runs in its own
// simulator, where a disk can fail, and the files are copied between the simulators.

import { deepEqual, match } from "node:assert/strict";
import type { Simulator } from "gossip/simulator";
import { settle } from "../../simulated/support/settle.js";

/** The contents of a data directory, by file name. */
export type Files = Map<string, Buffer>;

export interface Incident {
  /** Plays the incident, and returns the files that it leaves. */
  write(writer: typeof Simulator): Promise<Files>;
  /** Throws unless a member that starts on those files has the expected keys, and reports the incident. */
  open(reader: typeof Simulator, files: Files): Promise<unknown>;
}

const KEYS = Array.from({ length: 100 }, (_, index) => `key-${index}`);
/** A simulation starts this long after the one that wrote its files, so that the clock never goes back. */
const STAGE_MS = 60_000;

/** The files of the member that left first open once the operator accepts them. */
export const OLD_COPIES = {
  write: async (writer) => (await leaveInTurn(writer)).old,
  async open(reader, files) {
    const after = await worldOf(reader, 1);
    await after.start(0, files);
    await after.accept();
    await after.expect("old", /from old copies/);
    return after;
  },
} satisfies Incident;

/** A journal on a full disk restores the keys that were written before the disk filled up. */
export const FAILED_JOURNAL: Incident = {
  async write(writer) {
    const before = await worldOf(writer, 0);
    await before.start(0);
    await before.write("journaled");
    before.sim.fillDisk(before.sim.peer(0));
    await before.write("only in memory");
    const files = before.filesOf(0);
    match([...files.keys()].join(), /store-\w+\.\d+\.old/);
    return files;
  },
  async open(reader, files) {
    const after = await worldOf(reader, 1);
    await after.start(0, files);
    await after.accept();
    await after.expect("journaled", /was stale/);
  },
};

/**
 * A store detects that a backup of its files was restored on top of newer files, and loads the backup's data. Only the
 * store's manifest file (`snapshot.json.store-*`) shows which files are the backup.
 */
export const RESTORED_BACKUP: Incident = {
  async write(writer) {
    const before = await worldOf(writer, 0);
    await before.start(0);
    await before.write("backed up");
    const backup = await before.leave(0);
    await before.start(0);
    await before.write("later");
    const later = await before.leave(0);
    const [, manifest] = [...backup].find(([name]) => name.startsWith("snapshot.json.store-"));
    match(String(manifest), /^\d+ stopped\n$/);
    return new Map([...later, ...backup]);
  },
  async open(reader, files) {
    const after = await worldOf(reader, 1);
    await after.start(0, files);
    await after.expect("backed up", /a backup has been copied/);
  },
};

/** Returns the files of two members, of which the second has overwritten every key after the first had left. */
async function leaveInTurn(writer: typeof Simulator) {
  const before = await worldOf(writer, 0);
  for (const index of [0, 1]) await before.start(index);
  await before.write("old");
  const old = await before.leave(0);
  await before.write("new");
  return { old, current: await before.leave(1) };
}

/** Creates a simulation of two machines. Store calls go through the last running member. */
async function worldOf(Simulation: typeof Simulator, stage: number) {
  const options = { dataDir: "data" };
  const sim = new Simulation({ seed: stage + 1, peers: 2, start: "stopped", options });
  await sim.runForAsync(stage * STAGE_MS);
  const reports: string[] = [];
  const onError = ({ message }) => reports.push(message);
  const store = () => sim.running.at(-1).peer.store("sessions", { onError });
  const each = (call) => settle(sim, Promise.all(KEYS.map(call)));
  const diskOf = (index: number) => sim.peer(index).files.files;
  const filesOf = (index: number): Files =>
    new Map(Array.from(diskOf(index), ([name, { chunks }]) => [name, Buffer.concat(chunks)]));
  return {
    sim,
    filesOf,
    async start(index: number, files: Files = new Map()) {
      for (const [name, bytes] of files)
        diskOf(index).set(name, { chunks: [bytes], syncedChunks: 1 });
      sim.restart(sim.peer(index), { seeds: sim.running.map(({ address }) => address) });
      store();
      await sim.runForAsync(15_000);
    },
    async leave(index: number) {
      await settle(sim, sim.peer(index).peer.leave());
      return filesOf(index);
    },
    accept: () => settle(sim, store().acceptOldCopies()),
    write: (value: string) => each((key) => store().set(key, value)),
    async expect(value: string, report: RegExp) {
      deepEqual([...new Set(await each((key) => store().get(key)))], [value]);
      await sim.runForAsync(2_000);
      match(reports.join(), report);
    },
  };
}
