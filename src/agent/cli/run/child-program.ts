// One run of `gossip run`'s program: its processes, the signals that they get, and how it ends.
//
// The program has a session of its own, as under dumb-init. So a signal from a terminal, or to this command's process
// group, reaches it only through this command, and only once.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  type Ending,
  isCtrlC,
  monotonicMs,
  pause,
  printable,
  thrownCode,
  thrownText,
  type Variables,
} from "gossip/internal/peer.js";
import { ignores, ProcessGroup, send, statOf } from "./process-group.js";

/** The exit codes with which shells and `env` report that a program cannot be started. */
const EXIT_NOT_EXECUTABLE = 126;
const EXIT_NOT_FOUND = 127;
/** The index of `exit_code` in the result of `statOf`. Its lowest seven bits are the signal that ended the process. */
const WAIT_STATUS = 49;
const POLL_PERIOD_MS = 50;
/** The processes that the program has left behind are killed after this time, unless a grace period is running. */
const LEFTOVERS_MS = 5_000;

/** Windows has neither signals nor process groups: its console notifies every process. */
const IS_WINDOWS = process.platform === "win32";

export class ChildProgram {
  /**
   * Resolves once no process of the program runs. If the program cannot start, the exit code is 126 or 127, as in a
   * shell.
   */
  readonly ended: Promise<Ending>;
  /** Undefined if the program could not start, and on Windows. */
  group: ProcessGroup | undefined;
  hasStarted = false;
  #child: ChildProcess | undefined;
  #stopSignal: NodeJS.Signals | undefined;
  #graceEndsAtMs = 0;
  /** The processes that have been told to stop. */
  readonly #stopped = new Set<number>();

  constructor([file = "", ...args]: readonly string[], env: Variables) {
    this.ended = this.#run(file, args, env).catch((error) => reportFailedStart(file, error));
  }

  /** Sends a signal to the program's first process. */
  pass(signal: NodeJS.Signals): void {
    if (!IS_WINDOWS) this.#child?.kill(signal);
  }

  /** Like {@link pass}, but it also reaches a server behind a shell or a package manager. */
  passToServer(signal: NodeJS.Signals): void {
    const pid = this.#child?.pid;
    if (pid !== undefined) for (const each of this.group?.targetsOf(pid) ?? []) send(each, signal);
  }

  /** Processes that outlive the first one are killed after `leftMs`. */
  stop(signal: NodeJS.Signals, leftMs: number): void {
    const { group } = this;
    this.#stopSignal = signal;
    this.#graceEndsAtMs = monotonicMs() + leftMs;
    if (group === undefined) {
      if (signal === "SIGTERM") this.#child?.kill();
    } else if (isCtrlC(signal)) {
      // A terminal interrupts every process of a job. A package manager is left out, because it would repeat the signal.
      this.#stopAll(group.pids(), signal);
    } else {
      const { pid } = this.#child ?? {};
      this.#stopAll(pid === undefined ? group.roots() : [pid], signal);
    }
  }

  #stopAll(pids: readonly number[], signal: NodeJS.Signals): void {
    for (const pid of new Set(pids.flatMap((each) => this.group?.targetsOf(each) ?? []))) {
      if (!ignores(pid, signal)) this.#stopped.add(pid);
      send(pid, signal);
    }
  }

  async #run(file: string, args: readonly string[], env: Variables): Promise<Ending> {
    const isLinux = process.platform === "linux";
    const child = spawn(file, args, {
      env,
      detached: !IS_WINDOWS,
      stdio: ["inherit", "inherit", "inherit", isLinux ? "pipe" : "ignore"],
    });
    const { pid } = child;
    this.#child = child;
    this.hasStarted = pid !== undefined;
    if (pid !== undefined && !IS_WINDOWS) this.group = new ProcessGroup(pid);
    const endWatcher = this.group?.killWithThisProcess();
    // Node reports a death by a real-time signal as exit code 0. The extra pipe closes just before Node reaps the
    // process, so /proc still has the signal's number then.
    let signalNumber = 0;
    child.stdio?.[3]?.on("error", () => {});
    child.stdio?.[3]
      ?.on("data", () => {})
      .on("end", () => {
        if (this.#child === child) signalNumber = Number(statOf(pid ?? 0)[WAIT_STATUS]) & 0x7f;
      });
    const [code, signal] = await once(child, "exit");
    this.#child = undefined;
    await this.#awaitLeftovers();
    endWatcher?.();
    return signal ?? (code === 0 && signalNumber > 0 ? 128 + signalNumber : code);
  }

  /** Stops the processes that outlive the first one, such as a server behind a script, and waits for them. */
  async #awaitLeftovers(): Promise<void> {
    const { group } = this;
    if (group === undefined) return;
    const nowMs = monotonicMs();
    const killAtMs = nowMs < this.#graceEndsAtMs ? this.#graceEndsAtMs : nowMs + LEFTOVERS_MS;
    let hasKilled = false;
    for (let roots = group.roots(); roots.length > 0; roots = group.roots()) {
      const signal = this.#stopSignal ?? "SIGTERM";
      for (const pid of roots.filter((each) => !this.#stopped.has(each)))
        this.#stopAll([pid], ignores(pid, signal) ? "SIGTERM" : signal);
      if (monotonicMs() >= killAtMs) {
        if (!hasKilled) reportKill(roots);
        hasKilled = true;
        group.signal("SIGKILL");
      }
      await pause(POLL_PERIOD_MS);
    }
  }
}

function reportKill(pids: readonly number[]): void {
  console.error(
    `gossip: killed the processes that outlived the program and its stop signal: ${pids.join(", ")}`,
  );
}

function reportFailedStart(file: string, error: unknown): Ending {
  const isMissing = thrownCode(error) === "ENOENT";
  const problem = isMissing
    ? "was not found: check its name and PATH, and give each argument as a word of its own"
    : `cannot be executed (${thrownText(error)}): check its permissions, or name its interpreter, as in node server.js`;
  console.error(printable(`gossip: the program "${file}" ${problem}`));
  return isMissing ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE;
}
