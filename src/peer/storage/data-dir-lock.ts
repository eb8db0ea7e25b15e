// Locks a data directory against use by a second peer. The lock is a listening Unix socket in the directory, or on
// Windows a named pipe whose name is derived from the directory's path. The operating system closes the socket or pipe
// when the process ends, so a crash does not leave the directory locked.

import { createHash } from "node:crypto";
import { lstat, realpath, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { thrownCode } from "../../base/core/thrown.js";
import { pause } from "../../base/platform-timers.js";
import {
  type HeldSocket,
  holdSocket,
  PIPE_FOLDER,
  probeSocket,
  type SocketState,
} from "./local-socket.js";
import { openSocketFolder } from "./socket-folder.js";

const LOCK_NAME = "lock";
/** A second lock, which a peer holds while it checks whether the main lock is stale and removes it. */
const TAKEOVER_LOCK_NAME = "lock.turn";
/**
 * A socket counts as stale only after it has refused connections for this long, because a new socket is bound a moment
 * before it listens.
 */
const STALE_AFTER_MS = 75;
const POLL_PERIOD_MS = 25;

/** Locks the data directory. Resolves with undefined if another peer holds the lock, and rejects on a system error. */
export async function lockDataDir(dir: string): Promise<HeldSocket | undefined> {
  if (process.platform === "win32") return await lockByPipe(dir);
  const folder = await openSocketFolder(dir, TAKEOVER_LOCK_NAME);
  const path = join(folder.path, LOCK_NAME);
  let lock: HeldSocket | undefined;
  try {
    lock =
      (await holdSocket(path)) ?? (await takeOver(path, join(folder.path, TAKEOVER_LOCK_NAME)));
  } finally {
    if (lock === undefined) await folder.close();
  }
  if (lock === undefined) return undefined;
  const { release } = lock;
  return { release: () => release().then(folder.close) };
}

/** Whether a running peer holds the lock on the data directory. */
export async function isLocked(dir: string): Promise<boolean> {
  if (process.platform === "win32") return (await probeSocket(await pipeOf(dir))) === "held";
  const folder = await openSocketFolder(dir, LOCK_NAME).catch(() => undefined);
  if (folder === undefined) return false;
  const finding = await probeSocket(join(folder.path, LOCK_NAME));
  await folder.close();
  return finding === "held";
}

async function pipeOf(dir: string): Promise<string> {
  // Resolve the real path, because symbolic links, Windows short names and letter case give one directory many paths.
  // On some virtual drives `realpath` fails, and the given path is used instead.
  const realDir = await realpath(dir).catch(() => dir);
  const hash = createHash("sha256").update(realDir.toLowerCase()).digest("hex");
  return `${PIPE_FOLDER}gossip-lock-${hash}`;
}

async function lockByPipe(dir: string): Promise<HeldSocket | undefined> {
  const path = await pipeOf(dir);
  // Probe the pipe before listening on it. Windows refuses a second listener on a pipe, but Wine does not.
  return (await probeSocket(path)) === "held" ? undefined : await holdSocket(path);
}

/**
 * Replaces the lock socket at `path` if a dead process left it behind. A second lock at `turnPath` lets only one peer
 * do this at a time. Otherwise two peers could both find the lock stale, and one would remove the other's new lock.
 */
async function takeOver(path: string, turnPath: string): Promise<HeldSocket | undefined> {
  const turn = (await holdSocket(turnPath)) ?? (await listenUnlessHeld(turnPath));
  if (turn === undefined) return undefined;
  try {
    return await listenUnlessHeld(path);
  } finally {
    await turn.release();
  }
}

/** Listens at the path unless the lock is held, removing a stale socket first. */
async function listenUnlessHeld(path: string): Promise<HeldSocket | undefined> {
  const finding = await probeLock(path);
  if (finding === "held" || finding === "unknown") return undefined;
  // Remove only a stale socket. If the path did not exist, another peer may have created its lock there since the
  // check.
  if (finding === "stale") await rm(path, { force: true });
  return await holdSocket(path);
}

/** Checks whether a process listens at the path. Rejects if the path is a file other than a socket. */
async function probeLock(path: string): Promise<SocketState> {
  for (let lookedMs = 0; ; lookedMs += POLL_PERIOD_MS) {
    if (!(await isSocket(path))) return "none";
    const finding = await probeSocket(path);
    if (finding !== "stale" || lookedMs >= STALE_AFTER_MS) return finding;
    await pause(POLL_PERIOD_MS);
  }
}

/**
 * Returns true for a socket and false for a missing file, and throws for anything else. A symbolic link is not
 * followed, because its target is not this directory's lock.
 */
async function isSocket(path: string): Promise<boolean> {
  try {
    if ((await lstat(path)).isSocket()) return true;
  } catch (error) {
    if (thrownCode(error) === "ENOENT") return false;
    throw error;
  }
  // Report the real path, because `path` may be an alias that is valid only inside this process.
  const file = join(await realpath(dirname(path)), basename(path));
  throw new Error(`${file} is in the place of the lock, and is not a peer's lock: remove it`);
}
