// Runs other programs to their end.

import { execFile, execFileSync } from "node:child_process";

const PROGRAM_BOUND_MS = 600_000;

export interface Outcome {
  readonly code: number | string;
  /** The standard output, followed by the standard error. */
  readonly output: string;
}

/** Runs a script and returns its output. Throws if one of its commands fails. */
export function shell(script: string): string {
  return execFileSync("sh", ["-ec", script], { encoding: "utf8" });
}

/** Runs a program that may fail. */
export function attempt(program: string, args: string[], env = process.env): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile(program, args, { env, timeout: PROGRAM_BOUND_MS }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : (error.code ?? error.signal), output: stdout + stderr });
    });
  });
}
