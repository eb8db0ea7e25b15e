// Recognizes crash loops: a member crashes, the process that replaces it crashes too, and so on. The replacement may
// have a different address and name, so a loop is tracked as a chain of crashes and not as a count per address.

import type { MemberRecord } from "./member-record.js";
import type { TableChange } from "./membership-table.js";
import { isOneOff } from "./one-off.js";

/** A chain of this many crashes is a loop. */
const LOOP_CRASHES = 3;
/**
 * Two crashes that are at least this far apart do not belong to the same crash loop. The value must exceed the pause
 * between restarts, which is up to 5 minutes on Kubernetes.
 */
const CHAIN_GAP_MS = 15 * 60_000;
/**
 * The allowance for the time to detect a crash: a replacement process may start up to this long before we notice the
 * crash of its predecessor.
 */
const DETECTION_MS = 5_000;
/** Two crashes at different addresses within this time are simultaneous, so neither process has replaced the other. */
const TOGETHER_MS = 1_000;
const MAX_CRASHES = 128;

/** A member that keeps crashing. */
export interface CrashLoop {
  /** The address of the process that crashed last. */
  readonly address: string;
  /** The name of the process that crashed last. */
  readonly name: string;
  /** The number of crashes in a row. */
  readonly crashes: number;
  /** The time from the first crash in the loop to the last. */
  readonly spanMs: number;
}

interface Crash extends CrashLoop {
  readonly generation: number;
  readonly atMs: number;
  /** The crash of the process that replaced this one. */
  next?: Crash | undefined;
  /**
   * True if a new process has started at the crashed process's address. If so, a process at another address cannot be
   * the replacement of the crashed process.
   */
  isRestarted?: boolean;
}

/**
 * The recent crashes of other members. A process counts as crashed if, without announcing a leave, it was declared
 * failed or was replaced by a new process.
 */
export class CrashHistory {
  /** The recent crashes, oldest first. */
  #crashes: Crash[] = [];

  /**
   * Records any crash that a change of the member table reveals, and returns the crash loop that this crash starts or
   * continues, if any. `wallMs` is the current wall-clock time in milliseconds since 2024, the unit in which a member's
   * generation gives its start time.
   */
  onChange({ before, after }: TableChange, wallMs: number, now: number): CrashLoop | undefined {
    if (before === undefined || after === undefined || isOneOff(before)) return undefined;
    const isSameProcess = after.generation === before.generation;
    if (before.status === "failed" && isSameProcess) {
      // Remove the crash that we recorded, because the member did not crash after all: it was only blocked or cut off,
      // or its leave arrived late.
      if (after.status === "live" || after.status === "left") this.#retract(before);
    }
    const hasCrashed = before.status === "live" && (!isSameProcess || after.status === "failed");
    const startedAtMs = now - (wallMs - before.generation);
    const crash = hasCrashed ? this.#add(before, startedAtMs, now) : undefined;
    if (!isSameProcess) this.#noteRestart(after.address);
    return crash !== undefined && crash.crashes >= LOOP_CRASHES ? loopOf(crash) : undefined;
  }

  /** Returns the crash loops whose latest crash is recent enough for them to count as ongoing. */
  loops(now: number): CrashLoop[] {
    return this.#chainEnds(now)
      .filter(({ crashes }) => crashes >= LOOP_CRASHES)
      .map(loopOf);
  }

  #add(record: MemberRecord, startedAtMs: number, now: number): Crash {
    const { address, name, generation } = record;
    const previous = this.#predecessorOf(record, startedAtMs, now);
    const crashes = (previous?.crashes ?? 0) + 1;
    const spanMs = previous === undefined ? 0 : previous.spanMs + now - previous.atMs;
    const crash = { address, name, generation, crashes, spanMs, atMs: now };
    if (previous !== undefined) previous.next = crash;
    this.#crashes.push(crash);
    if (this.#crashes.length > MAX_CRASHES) this.#crashes.shift();
    return crash;
  }

  /**
   * Finds the crash that precedes this one in a crash loop: the crash of the process that the process in `record`
   * replaced. A process at a different address counts as a replacement only if it started after that crash, allowing
   * for `DETECTION_MS`, and outlived it. So replicas that are killed together do not count as a crash loop.
   */
  #predecessorOf(record: MemberRecord, startedAtMs: number, now: number): Crash | undefined {
    const older = this.#chainEnds(now).filter(({ generation }) => generation < record.generation);
    const latestMs = Math.min(startedAtMs + DETECTION_MS, now - TOGETHER_MS);
    const replaced = older.filter(({ atMs, isRestarted }) => !isRestarted && atMs < latestMs);
    return (
      older.findLast(({ address }) => address === record.address) ??
      replaced.findLast(({ name }) => name === record.name) ??
      replaced.at(-1)
    );
  }

  #noteRestart(address: string): void {
    for (const crash of this.#crashes) if (crash.address === address) crash.isRestarted = true;
  }

  #chainEnds(now: number): Crash[] {
    return this.#crashes.filter(
      ({ next, atMs }) => next === undefined && now - atMs < CHAIN_GAP_MS,
    );
  }

  #retract({ address, generation }: MemberRecord): void {
    const isMistake = (crash?: Crash): boolean =>
      crash?.address === address && crash.generation === generation;
    this.#crashes = this.#crashes.filter((crash) => !isMistake(crash));
    for (const crash of this.#crashes) if (isMistake(crash.next)) crash.next = undefined;
  }
}

function loopOf({ address, name, crashes, spanMs }: Crash): CrashLoop {
  return { address, name, crashes, spanMs };
}

/** Describes a crash loop in words, for both the log and the `gossip doctor` command. */
export function crashLoopText({ crashes, spanMs }: Pick<CrashLoop, "crashes" | "spanMs">): string {
  const seconds = Math.ceil(spanMs / 1_000);
  const span = seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} minutes`;
  return `is in a crash loop, with ${crashes} crashes in ${span}`;
}
