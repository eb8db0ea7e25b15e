// Gives one of five simulated members a fault, such as a slow disk or a blocked thread, and watches the store calls of
// the other four.

import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import type { Store } from "../../src/store/store.js";
import { limitMemory } from "./limited-memory.js";

const SETTLING_MS = 10_000;
const WATCHED_MS = 4_000;
const CALL_EVERY_MS = 130;
const SHARDS = 5;
const KEYS = 200;
const PAGE = "x".repeat(50_000);
const VALUE = "x".repeat(500);

interface Patient {
  readonly sim: Simulator;
  readonly sick: SimPeer;
  readonly store: Store;
  readonly disk: { appendMs: number };
}

interface Sickness {
  readonly hold?: boolean;
  /**
   * The number of large values to write before the fault begins. The "little memory" fault needs these values,
   * because memory limits do not restrict a store with little data.
   */
  readonly pages?: number;
  begin(patient: Patient): unknown;
}

export const SICKNESSES: Record<string, Sickness> = {
  "a crash": { begin: ({ sim, sick }) => sim.crash(sick) },
  "a thread that is blocked for good": { begin: ({ sim, sick }) => sim.pause(sick) },
  "a thread that works in slices of 100 ms": { begin: workInSlices(100) },
  "the same thread, and `hold: false`": { hold: false, begin: workInSlices(100) },
  "a thread that works in slices of 700 ms": { begin: workInSlices(700) },
  "little memory": { pages: 160, begin: ({ sick }) => limitMemory(sick.peer, 16 * 2 ** 20) },
  "a disk that syncs in 5 s": { begin: ({ sim, sick }) => sim.slowDisk(sick, 5_000) },
  "a disk that writes in 50 ms": { begin: ({ disk }) => (disk.appendMs = 50) },
  "a disk that writes in 150 ms": { begin: ({ disk }) => (disk.appendMs = 150) },
  "a link of 1 Mbit/s": { begin: ({ sim, sick }) => sim.narrow(sick, 125) },
  "a link of 64 kbit/s": { begin: ({ sim, sick }) => sim.narrow(sick, 8) },
  "a link that loses 10 %": { begin: ({ sim, sick }) => sim.lose([sick], sim.peers, 0.1) },
  "a loader that hangs": {
    begin: ({ sim, store }) =>
      every(sim, 500, () => store.getOrSet(loadedKeyAt(sim.nowMs + 500), hang).catch(() => {})),
  },
  "a handler that hangs": {
    begin: ({ sim, sick }) => {
      const { peer } = sim.peer(0);
      sick.peer.handle("work", {}, hang);
      every(sim, 100, () => peer.request(sick.address, "work", 1).catch(() => {}));
    },
  },
};

/**
 * Gives one member the given fault, waits ten seconds, and then watches the other members' store calls that start
 * within `WATCHED_MS`. Returns the error messages of those calls.
 */
export async function callsBeside({ hold = true, pages = 0, begin }: Sickness) {
  const seed = 1;
  const sim = new Simulator({ seed, peers: 5, start: "stopped", options: { dataDir: "disk" } });
  const sick = sim.peer(4);
  const disk = blockingDiskOf(sick);
  const stores = sim.peers.map((each) => {
    sim.restart(each, { seeds: sim.running.map(({ address }) => address) });
    const options = { hold: hold || each !== sick, onError: () => {} };
    return each.peer.runtime.features.stores.open("s", options, SHARDS);
  });
  await sim.runForAsync(4_000);
  for (let page = 0; page < pages; page += 1) stores[0].set(`page-${page}`, PAGE);
  await sim.runForAsync(1_000);

  const random = forkRandom(seed, "calls");
  const anyKey = () => `key-${Math.floor(KEYS * random())}`;
  const call = (store: Store) => {
    const lot = random();
    if (lot < 0.05) return store.getOrSet(loadedKeyAt(sim.nowMs), () => VALUE);
    return lot < 0.5 ? store.set(anyKey(), VALUE) : store.get(anyKey());
  };
  const failures: string[] = [];
  let pendingCount = 0;
  const watch = async (store: Store) => {
    pendingCount += 1;
    await call(store).catch(({ message }) => failures.push(message));
    pendingCount -= 1;
  };

  begin({ sim, sick, store: stores[4], disk });
  for (let atMs = 0; atMs < SETTLING_MS + WATCHED_MS; atMs += CALL_EVERY_MS) {
    const store = stores[Math.floor(4 * random())];
    if (atMs < SETTLING_MS) call(store).catch(() => {});
    else void watch(store);
    if (sick.isRunning) sick.host.work(0, () => stores[4].get(anyKey()).catch(() => {}));
    await sim.runForAsync(CALL_EVERY_MS);
  }
  while (pendingCount > 0) await sim.runForAsync(100);
  return failures;
}

export function workInSlices(sliceMs: number) {
  return ({ sim, sick }: Pick<Patient, "sim" | "sick">) =>
    every(sim, sliceMs + 3, () => {
      sim.pause(sick);
      sim.after(sliceMs, () => sim.resume(sick));
    });
}

export function every(sim: Simulator, periodMs: number, run: () => unknown): void {
  run();
  sim.after(periodMs, () => every(sim, periodMs, run));
}

function hang(): Promise<never> {
  return new Promise(() => {});
}

function loadedKeyAt(atMs: number): string {
  return `loaded-${Math.floor(atMs / 1_000)}`;
}

/**
 * Simulates a disk whose appends block the process for `appendMs`. Virtual time cannot advance during a synchronous
 * call, so each append instead occupies the simulated CPU and moves the process's clock ahead.
 */
function blockingDiskOf({ files, host }: SimPeer): Patient["disk"] {
  const pace = { appendMs: 0 };
  const attach = files.attach.bind(files);
  let blockedUntilMs = 0;
  host.monotonicMs = () => Math.max(host.trueMs, blockedUntilMs);
  files.attach = (after) => {
    const disk = attach(after);
    const create = (name: string) => {
      const file = disk.create(name);
      const append = (bytes: Uint8Array) => {
        blockedUntilMs = host.monotonicMs() + pace.appendMs;
        host.work(pace.appendMs, () => {});
        file.append(bytes);
      };
      return { ...file, append };
    };
    return { ...disk, create };
  };
  return pace;
}
