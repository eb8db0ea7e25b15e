// Reads files up to a size limit, and replaces them whole. It accepts only regular files: a pipe may block for
// ever, and a device may never end or may act when it is opened.

import { randomBytes } from "node:crypto";
import { constants, type Stats } from "node:fs";
import { type FileHandle, lstat, open, rename, stat, unlink, writeFile } from "node:fs/promises";
import { thrownCode } from "./core/thrown.js";
import { pause } from "./platform-timers.js";

const MIB = 1_048_576;
const CHUNK_BYTES = 65_536;
/** The error codes that mean flushing is not possible: Node's under `--permission`, and some file systems'. */
const CANNOT_FLUSH: ReadonlySet<string | undefined> = new Set([
  "ERR_ACCESS_DENIED",
  "EINVAL",
  "ENOSYS",
  "ENOTSUP",
  "EOPNOTSUPP",
]);
/** The error codes of Windows for a file that another program has open. */
const IN_USE: ReadonlySet<string | undefined> = new Set(["EPERM", "EACCES", "EBUSY"]);
const RENAME = { tries: 20, pauseMs: 50 };

/** How a file is read. */
export interface ReadRule {
  readonly maxBytes: number;
  /** Whether a symbolic link is followed: yes for a path that the user names, no where others can plant one. */
  readonly followsLinks: boolean;
}

/** The result of reading a file. */
export type FileReading =
  | { readonly type: "read"; readonly bytes: Buffer }
  /** `fault` is a phrase that follows the file's name. */
  | { readonly type: "unfit"; readonly fault: string };

/** Reads a file, checking its type before opening it. Rejects with the system's error. */
export async function readRegularFile(path: string, rule: ReadRule): Promise<FileReading> {
  const file = await openRegularFile(path, rule.followsLinks);
  if (typeof file === "string") return { type: "unfit", fault: file };
  try {
    return await readUpTo(file, rule.maxBytes);
  } finally {
    await file.close();
  }
}

/** Reads a file of any size in chunks. It follows no link. */
export async function* readRegularChunks(path: string): AsyncGenerator<Uint8Array> {
  const file = await openRegularFile(path, false);
  if (typeof file === "string") throw new Error(file);
  try {
    yield* chunksOf(file, 4 * CHUNK_BYTES);
  } finally {
    await file.close();
  }
}

/** Returns why not, if it is no regular file. */
async function openRegularFile(path: string, followsLinks: boolean): Promise<FileHandle | string> {
  const fault = kindFault(await (followsLinks ? stat(path) : lstat(path)));
  // The file may have been replaced since the check, so the open must not block or follow a forbidden link.
  const flags = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
  return fault ?? (await open(path, followsLinks ? flags : flags | constants.O_NOFOLLOW));
}

async function* chunksOf(file: FileHandle, size: number): AsyncGenerator<Buffer> {
  for (;;) {
    const { bytesRead, buffer } = await file.read(Buffer.alloc(size), 0, size);
    if (bytesRead === 0) return;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Does not trust the reported size, because the file may grow meanwhile. */
async function readUpTo(file: FileHandle, maxBytes: number): Promise<FileReading> {
  const stats = await file.stat();
  const fault = kindFault(stats) ?? sizeFault(stats.size, maxBytes);
  if (fault !== undefined) return { type: "unfit", fault };
  const chunks: Buffer[] = [];
  let read = 0;
  for await (const chunk of chunksOf(file, CHUNK_BYTES)) {
    read += chunk.length;
    const tooLarge = sizeFault(read, maxBytes);
    if (tooLarge !== undefined) return { type: "unfit", fault: tooLarge };
    chunks.push(chunk);
  }
  return { type: "read", bytes: Buffer.concat(chunks) };
}

/**
 * Replaces a file atomically, by a rename. Anything but a regular file is left alone, and never written through.
 * Returns false if the system does not allow flushing to disk first. If `beforeReplacing` throws, the old file stays.
 */
export async function replaceRegularFile(
  path: string,
  content: string | Iterable<Uint8Array>,
  mode: number,
  beforeReplacing: () => void = () => {},
): Promise<boolean> {
  await checkReplaceable(path);
  const temporary = `${path}.${randomBytes(6).toString("hex")}`;
  const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW;
  const file = await open(temporary, flags, mode);
  try {
    const isFlushed = await written(file, content);
    await renameFile(temporary, path, beforeReplacing);
    return isFlushed;
  } catch (error) {
    await unlink(temporary).catch(() => {});
    throw error;
  }
}

/** Windows refuses to rename while another program, such as a virus scanner, reads either file. This waits a second for it. */
export async function renameFile(
  from: string,
  to: string,
  beforeEachTry: () => void = () => {},
): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    beforeEachTry();
    try {
      return await rename(from, to);
    } catch (error) {
      const isInUse = process.platform === "win32" && IN_USE.has(thrownCode(error));
      if (!isInUse || tries === RENAME.tries) throw error;
    }
    await pause(RENAME.pauseMs);
  }
}

/** Appends to a file, which it creates if needed, and flushes it. It follows no link, and waits for no pipe. */
export async function appendRegularFile(
  path: string,
  content: Iterable<Uint8Array>,
  mode: number,
): Promise<void> {
  await checkReplaceable(path);
  const { O_WRONLY, O_CREAT, O_APPEND, O_NOFOLLOW, O_NONBLOCK } = constants;
  await written(
    await open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK, mode),
    content,
  );
}

/** Flushes a file or a directory to disk, if the system allows it. */
export async function flushPath(path: string, kind: "file" | "directory"): Promise<void> {
  const { O_WRONLY, O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;
  await written(
    await open(path, kind === "file" ? O_WRONLY | O_NOFOLLOW | O_NONBLOCK : O_RDONLY),
    [],
  );
}

async function written(file: FileHandle, content: string | Iterable<Uint8Array>): Promise<boolean> {
  try {
    await writeFile(file, content);
    return await flushed(file);
  } finally {
    await file.close();
  }
}

async function flushed(file: FileHandle): Promise<boolean> {
  try {
    await file.sync();
    return true;
  } catch (error) {
    if (CANNOT_FLUSH.has(thrownCode(error))) return false;
    throw error;
  }
}

async function checkReplaceable(path: string): Promise<void> {
  const fault = await lstat(path).then(kindFault, (error: unknown) => {
    if (thrownCode(error) === "ENOENT") return undefined;
    throw error;
  });
  if (fault !== undefined) throw new Error(`${path} ${fault}: it is left as it is`);
}

/** Why the file is not read; undefined for a regular file. */
function kindFault(stats: Stats): string | undefined {
  if (stats.isFile()) return undefined;
  return `is ${kindOf(stats)}, not a regular file`;
}

function kindOf(stats: Stats): string {
  if (stats.isDirectory()) return "a directory";
  if (stats.isSymbolicLink()) return "a symbolic link";
  if (stats.isFIFO()) return "a pipe";
  return stats.isSocket() ? "a socket" : "a device";
}

function sizeFault(bytes: number, maxBytes: number): string | undefined {
  if (bytes <= maxBytes) return undefined;
  const isRound = maxBytes % MIB === 0;
  return `is larger than ${isRound ? `${maxBytes / MIB} MiB` : `${maxBytes} bytes`}`;
}
