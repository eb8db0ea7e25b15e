// The process group of `gossip run`'s program. Where there is no /proc, only the group as a whole is known.

import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { constants } from "node:os";
import { launcherAt, readKernelFile } from "gossip/internal/peer.js";

/** The index of the bitmask `sigignore` in the result of `statOf`. */
const IGNORED_SIGNALS = 30;

interface GroupMember {
  readonly pid: number;
  readonly parent: number;
}

export class ProcessGroup {
  readonly #leader: number;

  constructor(leader: number) {
    this.#leader = leader;
  }

  signal(signal: NodeJS.Signals): void {
    send(-this.#leader, signal);
  }

  pids(): number[] {
    return process.platform === "linux" ? this.#members().map(({ pid }) => pid) : [-this.#leader];
  }

  /**
   * Returns the running processes whose parent is not in the group. Only these are sent a stop signal, because a server
   * stops its own workers.
   */
  roots(): number[] {
    if (!send(-this.#leader, 0)) return [];
    if (process.platform !== "linux") return [-this.#leader];
    const members = this.#members();
    const roots = members.filter(({ parent }) => !members.some(({ pid }) => pid === parent));
    return roots.map(({ pid }) => pid);
  }

  /**
   * Returns the processes that must get a signal meant for `pid`. A shell forwards no signal, so both the shell
   * and its children are signalled. A package manager may forward the signal, so only its children are signalled. The
   * package manager exits when they do.
   */
  targetsOf(pid: number): number[] {
    const launcher = launcherAt(pid);
    if (launcher === undefined) return [pid];
    const children = this.#members().filter(({ parent }) => parent === pid);
    const targets = children.flatMap((child) => this.targetsOf(child.pid));
    return launcher.endsWith("sh") || targets.length === 0 ? [pid, ...targets] : targets;
  }

  /**
   * Starts a watchdog shell that kills the group if this process is killed. Returns a function that ends the watchdog.
   * A missing `/bin/sh` is ignored: that happens in container images, whose processes end together anyway.
   */
  killWithThisProcess(): () => void {
    const script = `read line || kill -s KILL -- -${this.#leader}`;
    const watcher = spawn("/bin/sh", ["-c", script], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
    watcher.on("error", () => {}).stdin?.on("error", () => {});
    return () => void watcher.stdin?.end("\n");
  }

  /** Zombies do not count: if this is process 1, nothing reaps them. */
  #members(): GroupMember[] {
    const pids = readdirSync("/proc").map(Number).filter(Number.isInteger);
    return pids.flatMap((pid) => {
      const [state, parent, group] = statOf(pid);
      return Number(group) === this.#leader && state !== "Z" ? { pid, parent: Number(parent) } : [];
    });
  }
}

/** The fields of /proc/PID/stat that follow the process's name. The first is its state. */
export function statOf(pid: number): string[] {
  const stat = readKernelFile(`/proc/${pid}/stat`);
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** A shell without a terminal makes its background commands ignore SIGINT and SIGQUIT. */
export function ignores(pid: number, signal: NodeJS.Signals): boolean {
  return (Number(statOf(pid)[IGNORED_SIGNALS]) & (1 << (constants.signals[signal] - 1))) !== 0;
}

/** Returns false if the process or the group has ended. */
export function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
