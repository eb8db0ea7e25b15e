// Defines the scenario that is run on both a simulated and a real cluster: sixteen peers in four processes, and the
// durations that are measured.

/** The number of peers in the cluster. */
export const PEERS = 16;
export const PEERS_PER_PROCESS = 4;

/**
 * The options of every peer. The timeouts keep their defaults, so that no peer is wrongly declared failed on a busy
 * machine.
 *
 * The scenario uses the legacy protocol, because its durations are long enough to measure. The native protocol joins,
 * spreads an update and detects a crash within milliseconds, which is less than the noise of a shared machine.
 */
export const PEER_OPTIONS = { pingPeriodMs: 200, failureDetection: "immediate" } as const;

/** The indexes of the peers whose process is paused. */
export const PAUSED = [12, 13, 14, 15] as const;
/** The indexes of the peers that crash. They run in different processes, and crash at the same moment. */
export const CRASHED = [5, 10, 15] as const;
/** The indexes of the peers that update their info, one after another. */
export const UPDATED = [1, 6, 11, 12, 0] as const;

/** CPU time of a process's main thread, in milliseconds. */
export interface CpuTime {
  readonly spentMs: number;
  /** The time for which the thread was runnable, but had to wait for a CPU. */
  readonly waitedMs: number;
}

/** The durations measured in each stage of the scenario, in milliseconds. */
export interface Times {
  /** How long the join takes: from starting the non-seed peers until every peer lists all peers. */
  readonly join: readonly number[];
  /** For each name change, the time until every peer has received it. */
  readonly update: readonly number[];
  /** For each paused peer, the time from the start of the pause until no peer of another process lists it. */
  readonly pause: readonly number[];
  /** For each paused peer, the time from the end of the pause until every peer lists it again. */
  readonly resume: readonly number[];
  /** For each crashed peer, the time from its crash until no surviving peer lists it. */
  readonly crash: readonly number[];
}

/** The name of one stage of the scenario. */
export type Stage = keyof Times;

/** For each stage of the scenario, an array with one value per process. */
export type OfStages<T> = Readonly<Record<Stage, readonly T[]>>;

/** The member list of each peer, by the peer's index. Each list maps addresses to names. */
export type Lists = readonly ReadonlyMap<string, string>[];

/** True when each of the peers lists exactly `PEERS` members, itself included. */
export function listAll(lists: Lists): boolean {
  return lists.every((list) => list.size === PEERS);
}

/** Returns whether every peer lists `address` under `name`. */
export function listName(lists: Lists, address: string, name: string): boolean {
  return lists.every((list) => list.get(address) === name);
}

/** Returns whether every peer lists `address`. */
export function listEverywhere(lists: Lists, address: string): boolean {
  return lists.every((list) => list.has(address));
}

/** Returns whether no peer lists `address`, ignoring the peers whose indexes are in `except`. */
export function listNowhere(lists: Lists, address: string, except: readonly number[]): boolean {
  return lists.every((list, index) => except.includes(index) || !list.has(address));
}

/** The durations and CPU times measured in one stage of the scenario. */
export interface StageResult<Cpu> {
  readonly times: readonly number[];
  readonly cpu: readonly Cpu[];
}

/** Regroups the results of the scenario's stages into one object of durations and one object of CPU times. */
export function gather<Cpu>(stages: Readonly<Record<Stage, StageResult<Cpu>>>): {
  readonly times: Times;
  readonly cpu: OfStages<Cpu>;
} {
  const { join, update, pause, resume, crash } = stages;
  return {
    times: {
      join: join.times,
      update: update.times,
      pause: pause.times,
      resume: resume.times,
      crash: crash.times,
    },
    cpu: {
      join: join.cpu,
      update: update.cpu,
      pause: pause.cpu,
      resume: resume.cpu,
      crash: crash.cpu,
    },
  };
}

/** The wall-clock time, which all real processes share. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now();
}
