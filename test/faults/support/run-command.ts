// Runs a system command, such as ip or nft, to completion. If it fails, the error contains its stderr.

import { execFile } from "node:child_process";

/** Runs `program` with `input` on stdin, and resolves with its stdout. */
export function runCommand(
  program: string,
  argv: readonly string[],
  input?: string,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, argv, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${program} ${argv.join(" ")}: ${stderr || error.message}`));
    });
    // Ignore write errors. If the program exits before it has read all input, its exit status reports the cause.
    child.stdin?.on("error", () => undefined).end(input ?? "");
  });
}
