import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { gossip } from "../../../../test/support/command.js";
import { testFolder } from "../../../../test/support/folder.js";
import { needsPosix } from "../../../../test/support/platform.js";
import { whyNotRunnable } from "./program-file.js";

function file(text: string, mode = 0o755): string {
  const path = join(testFolder(), "program");
  writeFileSync(path, text, { mode });
  return path;
}

test.each([
  ["is missing", () => "./absent.sh", "does not exist"],
  ["is not on PATH", () => "absent.sh", "write ./absent.sh"],
  ["has a space in its path", () => "'./my scripts/a.sh'", "split at spaces"],
  ["is a directory", () => testFolder(), "is not a file"],
  ["is not executable", () => file("#!/bin/sh\n", 0o644), "chmod +x"],
  ["has CRLF line endings", () => file("#!/usr/bin/env sh\r\n"), "CRLF"],
  ["has a byte-order mark", () => file("\ufeff#!/bin/sh\n"), "byte-order mark"],
  ["names a missing interpreter", () => file("#! /absent/sh -e\n"), "/absent/sh"],
])("a program that %s is not runnable", (_, command, reason) => {
  needsPosix("executable bits");
  expect(whyNotRunnable(command())).toContain(reason);
});

test("a program on PATH, a binary, and a script with or without a #! line are runnable", () => {
  needsPosix("/bin/sh");
  expect(whyNotRunnable(" sh ./absent.sh")).toBeUndefined();
  expect(whyNotRunnable(process.execPath)).toBeUndefined();
  for (const text of ["#!/usr/bin/env sh\n", "exit 0\n", ""])
    expect(whyNotRunnable(file(text))).toBeUndefined();
});

test.each([
  ["--on", "member-joined=./absent.sh"],
  ["--handle", "task=./absent.sh", "--check"],
])("gossip agent %s %s refuses a missing program at its start", async (...flags) => {
  needsPosix("executable bits");
  const ended = await gossip(["agent", "--listen", "127.0.0.1:0", "--admin", "none", ...flags]);
  expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining("does not exist") });
});
