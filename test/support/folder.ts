// Temporary folders that are removed when the test ends. Their paths are short enough to hold Unix sockets.

import { execFileSync } from "node:child_process";
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { needsPosix } from "./platform.js";

/** Creates an empty temporary folder, which is removed when the test ends. */
export function testFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "gossip-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Creates a named pipe without opening it. */
export function makePipe(path: string): void {
  needsPosix("mkfifo");
  execFileSync("mkfifo", [path]);
}

/** Creates a stale Unix socket file at `path`, as kill -9 leaves behind. */
export async function leaveSocket(path: string): Promise<void> {
  needsPosix("sockets in a directory");
  // Bind to another path and rename the file, so that closing the server does not remove it.
  const server = createServer().listen(`${path}-made`);
  await new Promise((resolve) => server.once("listening", resolve));
  renameSync(`${path}-made`, path);
  await new Promise((resolve) => server.close(resolve));
}
