// The path of a local socket has a low length limit, and Node.js silently truncates a longer one. Sockets in a deeply
// nested directory are therefore reached through a short alias of that directory. The socket files stay in the real
// directory, so they are found through any other path to it.

import { mkdtemp, open, rm, stat, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The maximum length of a Unix socket path on macOS and the BSDs. Linux allows a few more bytes. */
const MAX_SOCKET_PATH_BYTES = 103;

/** A path to a directory that is short enough to hold Unix sockets. It may be a temporary alias of the real path. */
export interface SocketFolder {
  readonly path: string;
  /**
   * Removes the alias, if there is one. Close the sockets in the directory first, because closing a socket deletes its
   * file through this path.
   */
  close(): Promise<void>;
}

/**
 * Returns a path to the absolute directory `dir` that is short enough for a socket named `longestName`. Rejects on a
 * system error.
 */
export async function openSocketFolder(dir: string, longestName: string): Promise<SocketFolder> {
  const fits = (path: string): boolean =>
    Buffer.byteLength(join(path, longestName)) <= MAX_SOCKET_PATH_BYTES;
  if (fits(dir)) return { path: dir, close: async () => {} };
  const folder = process.platform === "linux" ? await byDescriptor(dir) : undefined;
  return folder ?? (await byLink(dir, fits));
}

/**
 * Creates a short alias of the directory, as a path under /proc/self/fd. This needs no writable temporary folder, and
 * leaves nothing behind after a crash. Returns undefined if /proc is unavailable.
 */
async function byDescriptor(dir: string): Promise<SocketFolder | undefined> {
  const handle = await open(dir);
  const path = `/proc/self/fd/${handle.fd}`;
  try {
    await stat(path);
    return { path, close: () => handle.close() };
  } catch {
    await handle.close();
    return undefined;
  }
}

async function byLink(dir: string, fits: (path: string) => boolean): Promise<SocketFolder> {
  const root = fits(join(tmpdir(), "gossip-XXXXXX", "dir")) ? tmpdir() : "/tmp";
  const parent = await mkdtemp(join(root, "gossip-"));
  const path = join(parent, "dir");
  // `rm` removes the link without following it. A leftover link is harmless.
  const close = (): Promise<void> => rm(parent, { recursive: true, force: true }).catch(() => {});
  try {
    await symlink(dir, path);
    return { path, close };
  } catch (error) {
    await close();
    throw error;
  }
}
