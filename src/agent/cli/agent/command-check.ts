// A check that runs a shell command, and passes on exit code 0.

import { spawn } from "node:child_process";
import type { Readable } from "node:stream";
import { type ProgramEnd, programEnd, SUPERVISED } from "./program-run.js";
import type { Check, CheckResult } from "./service-health.js";

/** How many characters from the end of the command's output are kept, to explain a failed check. */
const MAX_OUTPUT_CHARACTERS = 1_024;

/**
 * Returns a check that runs `command` in a shell. The command and its children are killed when the check ends. On
 * Windows, children survive a command that exits by itself.
 */
export function commandCheck(command: string): Check {
  return async (signal) => {
    const child = spawn(command, {
      shell: true,
      stdio: ["ignore", "pipe", "pipe"],
      ...SUPERVISED,
    });
    // Despite their type, the pipes are undefined when file descriptors run out.
    const pipes: readonly (Readable | undefined)[] = [child.stdout, child.stderr];
    let output = "";
    for (const pipe of pipes) {
      pipe?.setEncoding("utf8").on("data", (text: string) => {
        output = (output + text).slice(-MAX_OUTPUT_CHARACTERS);
      });
    }
    return resultOf(await programEnd(child, signal), output);
  };
}

function resultOf(end: ProgramEnd, output: string): CheckResult {
  if (end.type === "not-run") {
    return { type: "failing", reason: `the command cannot be run: ${end.error.message}` };
  }
  if (end.code === 0) return { type: "passing" };
  return { type: "failing", reason: failureText(end, output) };
}

/** Describes how a program failed, with its last line of output if any. */
export function failureText(
  { code, signalName }: ProgramEnd & { readonly type: "ended" },
  output: string,
): string {
  const how = code === null ? `ended by ${signalName}` : `exit code ${code}`;
  const lastLine = output.trim().split("\n").at(-1)?.trim() ?? "";
  return lastLine === "" ? how : `${how}: ${lastLine}`;
}
