// Finds out whether a `--handle` or `--on` program can run, so that a mistake fails the start and not each event.

import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readSync,
  statSync,
} from "node:fs";
import { delimiter, join } from "node:path";
import { usage } from "../common/usage.js";
import type { FullSettings } from "./agent-settings.js";

/** Linux reads no more of a `#!` line. */
const HEAD_BYTES = 256;

/** Splits a command into its program and arguments. No shell is involved. */
export function wordsOf(command: string): string[] {
  return command.trim().split(/\s+/);
}

export function refuseUnrunnablePrograms({ handlers, listeners }: FullSettings): void {
  for (const [key, command] of [...Object.entries(handlers), ...Object.entries(listeners)]) {
    const reason = whyNotRunnable(command);
    if (reason !== undefined) throw usage(`the program for ${key} cannot run: ${reason}`);
  }
}

/** Returns undefined if no fault is known. Windows has its own rules for finding a program, so nothing is known there. */
export function whyNotRunnable(command: string): string | undefined {
  if (process.platform === "win32") return undefined;
  const [program = "", ...others] = wordsOf(command);
  const isPath = program.includes("/");
  const folders = (process.env["PATH"] ?? "/usr/bin:/bin").split(delimiter);
  const paths = isPath ? [program] : folders.map((folder) => join(folder, program));
  const found = paths.filter((path) => existsSync(path));
  const path = found.find((each) => isFile(each) && isExecutable(each)) ?? found[0];
  if (path === undefined) {
    const hint = others.length > 0 ? ". A command is split at spaces, even within quotes" : "";
    return isPath
      ? `${program} does not exist${hint}`
      : `${program} is not on PATH: for a file in the working directory, write ./${program}${hint}`;
  }
  if (!isFile(path)) return `${path} is not a file`;
  if (!isExecutable(path)) return `${path} is not executable: run chmod +x ${path}`;
  return scriptFault(path);
}

function scriptFault(path: string): string | undefined {
  const [line = ""] = headOf(path).split("\n");
  if (line.startsWith("\ufeff#!")) return `${path} begins with a byte-order mark: remove it`;
  if (!line.startsWith("#!")) return undefined;
  if (line.endsWith("\r")) return `${path} has CRLF line endings: save it with LF`;
  const [interpreter = ""] = wordsOf(line.slice(2));
  if (!interpreter.startsWith("/") || existsSync(interpreter)) return undefined;
  return `the first line of ${path} names ${interpreter}, which does not exist`;
}

/** Empty for a file that may be executed, but not read. */
function headOf(path: string): string {
  if (!isAllowed(path, constants.R_OK)) return "";
  const [head, descriptor] = [Buffer.alloc(HEAD_BYTES), openSync(path, "r")];
  try {
    return head.toString("utf8", 0, readSync(descriptor, head));
  } finally {
    closeSync(descriptor);
  }
}

const isFile = (path: string): boolean => statSync(path).isFile();
const isExecutable = (path: string): boolean => isAllowed(path, constants.X_OK);

function isAllowed(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}
