// The simulated clusters of the sweep. They use only what the simulator of 0.3.0 has.

import type { SimPeer, Simulator, SimulatorOptions } from "gossip/simulator";

export type SimulatorClass = typeof Simulator;

/** Measures one figure, in seconds. */
export type Scenario = (Release: SimulatorClass, seed: number) => Promise<number>;

/** A lost zone takes some shards with it, which is not what the sweep reports. */
export const STORE_OPTIONS = { onError: (): void => {} };
const CALL_EVERY_MS = 20;

/** A cluster whose overlay stands. */
export function settled(Release: SimulatorClass, options: SimulatorOptions): Simulator {
  const sim = new Release({ start: "converged", ...options });
  // The seed also shifts the fault against the watchers' turns.
  sim.runFor(20_000 + 370 * options.seed);
  return sim;
}

export async function openStores(sim: Simulator): Promise<void> {
  for (const { peer } of sim.running) peer.store("sweep", STORE_OPTIONS);
  await sim.runForAsync(5_000);
}

/** The callers write in turn from now on. */
export function keepWriting(sim: Simulator, callers: readonly SimPeer[]): { longestMs: number } {
  const calls = { longestMs: 0 };
  const write = async (count: number): Promise<void> => {
    sim.after(CALL_EVERY_MS, () => void write(count + 1));
    const startMs = sim.nowMs;
    const store = callers[count % callers.length]?.peer.store("sweep");
    await store?.set(`key-${count}`, count).catch(() => {});
    calls.longestMs = Math.max(calls.longestMs, sim.nowMs - startMs);
  };
  void write(0);
  return calls;
}

export function pauseFor(sim: Simulator, members: readonly SimPeer[], durationMs: number): void {
  for (const member of members) sim.pause(member);
  sim.runFor(durationMs);
  for (const member of members) sim.resume(member);
}
