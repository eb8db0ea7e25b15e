// The path of a local socket is short, and Node.js cuts a longer one without an error. So the sockets of a deep
// directory are reached through an alias. They stay in that directory, where every other path to it finds them.

import { mkdtemp, open, rm, stat, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The limit of macOS and the BSDs. Linux allows a few more. */
const MAX_SOCKET_PATH_BYTES = 103;

/** A short path to a directory. */
export interface SocketFolder {
  readonly path: string;
  /** Close the sockets first, because they remove their files by this path. */
  close(): Promise<void>;
}

/** Finds a path to the absolute `dir` that has room for a socket's name. Rejects on a system error. */
export async function openSocketFolder(dir: string, longestName: string): Promise<SocketFolder> {
  const fits = (path: string): boolean =>
    Buffer.byteLength(join(path, longestName)) <= MAX_SOCKET_PATH_BYTES;
  if (fits(dir)) return { path: dir, close: async () => {} };
  const folder = process.platform === "linux" ? await byDescriptor(dir) : undefined;
  return folder ?? (await byLink(dir, fits));
}

/** Works without a writable temporary folder, and leaves nothing after a crash. Undefined without /proc. */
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
  // This removes the link, and does not follow it. A link that stays does no harm.
  const close = (): Promise<void> => rm(parent, { recursive: true, force: true }).catch(() => {});
  try {
    await symlink(dir, path);
    return { path, close };
  } catch (error) {
    await close();
    throw error;
  }
}
