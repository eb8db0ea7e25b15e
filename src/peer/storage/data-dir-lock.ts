// Locks a data directory against a second peer: the holder listens on a socket in it. The system closes the
// socket when the process ends, so a crash leaves no lock behind.

import { lstat, rm } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { thrownCode } from "../../base/core/thrown.js";
import { pause } from "../../base/platform-timers.js";

const LOCK_NAME = "lock";
/** A second lock, held while a peer checks whether the first is stale and removes it. */
const TURN_NAME = "lock.turn";
/** A socket is bound a moment before it listens, so it counts as stale only after refusing for this long. */
const STALE_AFTER_MS = 75;
const LOOK_PERIOD_MS = 25;

/** A lock that is held. */
export interface DataDirLock {
  release(): Promise<void>;
}

/** The state of a lock's path. */
type Finding = "held" | "stale" | "none";

/** Takes the lock; undefined if another peer holds it. Rejects on a system error. */
export async function lockDataDir(dir: string): Promise<DataDirLock | undefined> {
  const path = join(dir, LOCK_NAME);
  return (await listen(path)) ?? (await takeOver(path, join(dir, TURN_NAME)));
}

/**
 * Replaces the lock if it is stale. Peers do this one at a time, or a second one that also found it stale would remove
 * the new lock of the first.
 */
async function takeOver(path: string, turnPath: string): Promise<DataDirLock | undefined> {
  const turn = (await listen(turnPath)) ?? (await listenAnew(turnPath));
  if (turn === undefined) return undefined;
  try {
    return await listenAnew(path);
  } finally {
    await turn.release();
  }
}

/** Listens at the path unless the lock is held, removing a stale socket first. */
async function listenAnew(path: string): Promise<DataDirLock | undefined> {
  const finding = await look(path);
  if (finding === "held") return undefined;
  // If there was nothing, remove nothing: another peer may have locked it since.
  if (finding === "stale") await rm(path, { force: true });
  return await listen(path);
}

/** Listens at a path; undefined if it is in use. */
function listen(path: string): Promise<DataDirLock | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.once("error", (error) => {
      if (thrownCode(error) === "EADDRINUSE") resolve(undefined);
      else reject(error);
    });
    // Without `exclusive`, node:cluster workers would all share their primary's socket.
    server.listen({ path, exclusive: true }, () => {
      server.removeAllListeners("error");
      // A failed accept must not end the process.
      server.on("error", () => {});
      server.unref();
      resolve({ release: () => released(server) });
    });
  });
}

/** Removes the socket too. */
function released(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** Checks whether a process listens at the path. Rejects if it is not a socket. */
async function look(path: string): Promise<Finding> {
  for (let lookedMs = 0; ; lookedMs += LOOK_PERIOD_MS) {
    if (!(await isSocket(path))) return "none";
    const finding = await answerOf(path);
    if (finding !== "stale" || lookedMs >= STALE_AFTER_MS) return finding;
    await pause(LOOK_PERIOD_MS);
  }
}

/** False if nothing is there. A symbolic link is not followed, because its target is not this directory's lock. */
async function isSocket(path: string): Promise<boolean> {
  try {
    if ((await lstat(path)).isSocket()) return true;
  } catch (error) {
    if (thrownCode(error) === "ENOENT") return false;
    throw error;
  }
  throw new Error(`${path} is in the place of the lock, and is not a peer's lock: remove it`);
}

/** A holder that is too busy to answer still holds the lock. */
function answerOf(path: string): Promise<Finding> {
  return new Promise((resolve) => {
    const socket = connect(path, () => {
      socket.destroy();
      resolve("held");
    });
    socket.once("error", (error) => {
      const code = thrownCode(error);
      if (code === "ENOENT") resolve("none");
      else resolve(code === "ECONNREFUSED" ? "stale" : "held");
    });
  });
}
