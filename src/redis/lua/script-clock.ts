// Measures a script's time at its pauses. It uses the real clocks, also in a simulation.

import { performance } from "node:perf_hooks";

/** A turn counts for at most this long, so a pause of the process stops no script. */
const MAX_TURN_MS = 500;
/** A turn's CPU time includes garbage collections, and one of a large heap must not look like an endless loop. */
const MAX_IDLE_TURN_MS = 100;

export class ScriptClock {
  /** How long other clients have waited. */
  elapsedMs = 0;
  /** The CPU time, without that of the first turn. */
  cpuMs = 0;
  /** The part of {@link cpuMs} since the last turn that has called a command. */
  idleMs = 0;
  #pausedAtMs = performance.now();
  #threadMs: number | undefined;

  onPause(hasCalled: boolean): void {
    const { user, system } = process.threadCpuUsage();
    const [nowMs, threadMs] = [performance.now(), (user + system) / 1_000];
    const turnMs = threadMs - (this.#threadMs ?? threadMs);
    this.elapsedMs += Math.min(MAX_TURN_MS, nowMs - this.#pausedAtMs);
    this.cpuMs += turnMs;
    this.idleMs = hasCalled ? 0 : this.idleMs + Math.min(MAX_IDLE_TURN_MS, turnMs);
    this.#pausedAtMs = nowMs;
    this.#threadMs = threadMs;
  }
}
