import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { eventually } from "../../../../test/support/eventually.js";
import { needsPosix } from "../../../../test/support/platform.js";
import { commandCheck } from "./command-check.js";

const NEVER = new AbortController().signal;

/** Whether a process with this PID exists. */
function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

describe("an agent's shell command health check", () => {
  test("a command health check passes when the command exits with 0", async () => {
    expect(await commandCheck("exit 0")(NEVER)).toEqual({ type: "passing" });
  });

  test.each([
    ["exit 3", "exit code 3"],
    ["echo first; echo last >&2; exit 1", "exit code 1: last"],
    ["kill -TERM $$", "ended by SIGTERM"],
    ["gossip-no-such-command 2>/dev/null", "exit code 127"],
  ])(
    "a command health check for `%s` fails with the exit status and the last line of output, if any",
    async (command, reason) => {
      needsPosix("/bin/sh");
      expect(await commandCheck(command)(NEVER)).toEqual({ type: "failing", reason });
    },
  );

  test("a failed command health check reports only the last line of a very long output", async () => {
    needsPosix("/bin/sh");
    const command = "i=0; while [ $i -lt 20000 ]; do echo line $i; i=$((i+1)); done; exit 1";
    const result = await commandCheck(command)(NEVER);
    expect(result).toEqual({ type: "failing", reason: "exit code 1: line 19999" });
  });

  test("a failed command health check reports only the last 1,024 characters of a very long line", async () => {
    needsPosix("/bin/sh");
    const result = await commandCheck("printf 'start%05000dend' 0; exit 1")(NEVER);
    expect(result).toEqual({ type: "failing", reason: `exit code 1: ${"0".repeat(1_021)}end` });
  });

  test("aborting a command health check kills the command and its child processes", async () => {
    needsPosix("/bin/sh");
    const folder = mkdtempSync(join(tmpdir(), "gossip-check-"));
    const file = join(folder, "pids");
    const ender = new AbortController();
    const check = commandCheck(
      `sleep 600 & echo "$! $$" > ${file}.new; mv ${file}.new ${file}; wait`,
    );
    const result = check(ender.signal);
    const pids = await eventually(() => readFileSync(file, "utf8").trim().split(" ").map(Number));
    expect(pids.map(isRunning)).toEqual([true, true]);
    ender.abort();
    expect(await result).toEqual({ type: "failing", reason: "ended by SIGKILL" });
    await eventually(() => expect(pids.map(isRunning)).toEqual([false, false]));
    rmSync(folder, { recursive: true });
  });

  test("a command health check completes when the command exits, even if a child process is still running", async () => {
    needsPosix("/bin/sh");
    // If the check waited for the child, the test would time out.
    expect(await commandCheck("sleep 600 & true")(NEVER)).toEqual({ type: "passing" });
  });
});
