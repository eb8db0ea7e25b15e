// A worker that has moved to another port holds a local socket that is named after that port. So a worker that later
// gets the first port can tell its siblings from unrelated peers.

import { readFile, rm } from "node:fs/promises";
import { answerOf, type HeldSocket, holdSocket, PIPE_FOLDER } from "./storage/local-socket.js";

/** Marks a port on which this process listens. Rejects on a system error. */
export async function markPort(prefix: string, port: number): Promise<HeldSocket | undefined> {
  const path = markerPath(prefix, port);
  // A socket that is a file outlives a crash.
  if (path.startsWith("/")) await rm(path, { force: true });
  return await holdSocket(path);
}

/** Those of the ports that a running process has marked. */
export async function markedPorts(prefix: string, ports: readonly number[]): Promise<number[]> {
  // Versions of Node.js pad an abstract name differently, so they cannot connect to each other's.
  if (process.platform === "linux") {
    const sockets = await readFile("/proc/net/unix", "latin1").catch(() => "");
    const matches = sockets.matchAll(new RegExp(`@${prefix}(\\d+)`, "g"));
    return Array.from(matches, ([, port]) => Number(port));
  }
  const marked: number[] = [];
  for (const port of ports) {
    if ((await answerOf(markerPath(prefix, port))) === "held") marked.push(port);
  }
  return marked;
}

function markerPath(prefix: string, port: number): string {
  if (process.platform === "linux") return `\0${prefix}${port}`;
  // TMPDIR may be too long for a socket.
  return `${process.platform === "win32" ? PIPE_FOLDER : "/tmp/"}${prefix}${port}`;
}
