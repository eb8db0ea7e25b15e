// The program of `gossip run`: its process, the signals that it gets, and how it ends.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { isatty } from "node:tty";
import {
  printable,
  readKernelFile,
  thrownCode,
  thrownText,
  type Variables,
} from "gossip/internal/peer.js";

/** An exit code, or the signal that has ended a process. */
export type Ending = number | NodeJS.Signals;

/** The exit codes with which shells and `env` report that a program cannot be started. */
const EXIT_NOT_EXECUTABLE = 126;
const EXIT_NOT_FOUND = 127;

/** The signals that are passed on at once. SIGINT and SIGTERM wait for their step of the shutdown. */
const PASSED_SIGNALS = ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGWINCH"] as const;
/** A terminal sends these to its whole foreground process group. */
const TERMINAL_SIGNALS: readonly NodeJS.Signals[] = ["SIGINT", "SIGQUIT", "SIGWINCH"];

export class ChildProgram {
  /** Never rejects: a program that cannot start ends with a shell's code for that. */
  readonly ended: Promise<Ending>;
  #child: ChildProcess | undefined;

  constructor([file = "", ...args]: readonly string[], env: Variables) {
    for (const signal of PASSED_SIGNALS) process.on(signal, () => this.pass(signal));
    this.ended = this.#run(file, args, env).catch((error) => reportFailedStart(file, error));
  }

  /** Undefined unless the program is running. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Passes on a signal that this process has received, unless the terminal has sent it to the program too. */
  pass(signal: NodeJS.Signals): void {
    // Windows has no signals: its console notifies every process, and `kill` would terminate the program.
    if (process.platform === "win32" && signal !== "SIGTERM") return;
    if (TERMINAL_SIGNALS.includes(signal) && isInForeground()) return;
    this.#child?.kill(signal);
  }

  async #run(file: string, args: readonly string[], env: Variables): Promise<Ending> {
    // The program stays in this process group, so that it keeps the terminal and its job control.
    this.#child = spawn(file, args, { stdio: "inherit", env });
    const [code, signal] = await once(this.#child, "exit");
    this.#child = undefined;
    return code ?? signal;
  }
}

function reportFailedStart(file: string, error: unknown): Ending {
  const isMissing = thrownCode(error) === "ENOENT";
  const problem = isMissing
    ? "was not found: check its name and PATH, and give each argument as a word of its own"
    : `cannot be executed (${thrownText(error)}): check its permissions, or name its interpreter, as in node server.js`;
  console.error(printable(`gossip: the program "${file}" ${problem}`));
  return isMissing ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE;
}

/**
 * Whether this process is a terminal's foreground job. Node does not reveal a signal's sender, so a foreground job
 * assumes that the terminal has sent the signal.
 */
function isInForeground(): boolean {
  if (![0, 1, 2].some((descriptor) => isatty(descriptor))) return false;
  // Without /proc, both process groups are undefined, so any process with a terminal counts as the foreground job.
  const stat = readKernelFile("/proc/self/stat");
  const [, , ownGroup, , , foregroundGroup] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return ownGroup === foregroundGroup;
}

/** Ends this process with the code or the signal. Process 1 cannot kill itself, and exits with 128 plus the signal's number. */
export function endAs(ending: Ending): never {
  if (typeof ending === "number") process.exit(ending);
  process.once("exit", () => {
    process.removeAllListeners(ending);
    process.kill(process.pid, ending);
  });
  process.exit(128 + constants.signals[ending]);
}
