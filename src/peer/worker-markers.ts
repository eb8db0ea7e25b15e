// Lets worker processes on one machine find each other. A worker that finds the configured port in use listens on
// another port, and holds a marker: a local socket named after that port. A worker that later gets the configured port
// uses the markers to distinguish its sibling workers from unrelated peers.

import { readFile, rm } from "node:fs/promises";
import { type HeldSocket, holdSocket, PIPE_FOLDER, probeSocket } from "./storage/local-socket.js";

/**
 * Creates a marker, a local socket named after `port`, which shows sibling workers that this process listens on that
 * port. Rejects on a system error.
 */
export async function markPort(prefix: string, port: number): Promise<HeldSocket | undefined> {
  const path = markerPath(prefix, port);
  // A socket file survives a crash, so remove any stale one.
  if (path.startsWith("/")) await rm(path, { force: true });
  return await holdSocket(path);
}

/**
 * Returns the ports on which sibling workers listen. Each such worker holds a marker: a local socket named after its
 * port.
 */
export async function markedPorts(prefix: string, ports: readonly number[]): Promise<number[]> {
  // On Linux, read the socket list instead of connecting. Node.js versions pad abstract socket names differently, so
  // one version cannot connect to another's socket.
  if (process.platform === "linux") {
    const sockets = await readFile("/proc/net/unix", "latin1").catch(() => "");
    const matches = sockets.matchAll(new RegExp(`@${prefix}(\\d+)`, "g"));
    return Array.from(matches, ([, port]) => Number(port));
  }
  const marked: number[] = [];
  for (const port of ports) {
    if ((await probeSocket(markerPath(prefix, port))) === "held") marked.push(port);
  }
  return marked;
}

function markerPath(prefix: string, port: number): string {
  if (process.platform === "linux") return `\0${prefix}${port}`;
  // Use /tmp, because TMPDIR may be too long for a socket path.
  return `${process.platform === "win32" ? PIPE_FOLDER : "/tmp/"}${prefix}${port}`;
}
