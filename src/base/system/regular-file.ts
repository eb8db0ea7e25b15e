// Reads files up to a size limit, and replaces files atomically. Only regular files are accepted: a pipe may block for
// ever, and a device may never reach its end, or may have side effects when it is opened.
// It does not use write-file-atomic, which follows symbolic links and needs `fsync`.

import { randomBytes } from "node:crypto";
import { constants, type Stats } from "node:fs";
import { type FileHandle, lstat, open, rename, stat, unlink, writeFile } from "node:fs/promises";
import { thrownCode } from "../core/thrown.js";
import { pause } from "../platform-timers.js";

const MIB = 1_048_576;
const CHUNK_BYTES = 65_536;
/**
 * The error codes that mean that fsync is unavailable. Node reports `ERR_ACCESS_DENIED` under `--permission`, and the
 * other codes come from file systems.
 */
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

/** The size limit and the symbolic-link policy for reading a file. */
export interface ReadRule {
  readonly maxBytes: number;
  /**
   * Whether to follow a symbolic link. Use true for a path that the user supplies, and false for a location where
   * someone else could plant a link.
   */
  readonly followsLinks: boolean;
}

/** The result of reading a file. */
export type FileReading =
  | { readonly type: "read"; readonly bytes: Buffer }
  /**
   * The file is too large or is not a regular file. `fault` gives the reason as a phrase to append to the file's name,
   * such as "is larger than 1 MiB".
   */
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

/** Reads a regular file of any size in chunks. It does not follow a symbolic link. */
export async function* readRegularChunks(path: string): AsyncGenerator<Uint8Array> {
  const file = await openRegularFile(path, false);
  if (typeof file === "string") throw new Error(file);
  try {
    yield* chunksOf(file, 4 * CHUNK_BYTES);
  } finally {
    await file.close();
  }
}

/** Opens a file for reading. If it is not a regular file, returns a description of the problem instead. */
async function openRegularFile(path: string, followsLinks: boolean): Promise<FileHandle | string> {
  const fault = kindFault(await (followsLinks ? stat(path) : lstat(path)));
  // The file may have been replaced since the check. So the open must neither block on a pipe, nor follow a symbolic
  // link unless that is allowed.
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

/** Reads at most `maxBytes`. It counts the bytes as it reads, because the file may grow after its size was checked. */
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
 * Replaces a file atomically, by renaming a temporary file. Throws if the path exists and is not a regular file, and
 * never writes through a link. Returns false if the system does not support flushing the content to disk before the
 * rename. If `beforeReplacing` throws, the old file is kept.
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
    const isFlushed = await writeFlushAndClose(file, content);
    await renameFile(temporary, path, beforeReplacing);
    return isFlushed;
  } catch (error) {
    await unlink(temporary).catch(() => {});
    throw error;
  }
}

/**
 * Renames a file. On Windows it retries for about a second, because Windows refuses a rename while another program,
 * such as a virus scanner, has either file open.
 */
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

/**
 * Appends to a file and flushes it to disk, creating the file if needed. It neither follows a symbolic link nor blocks
 * on a pipe.
 */
export async function appendRegularFile(
  path: string,
  content: Iterable<Uint8Array>,
  mode: number,
): Promise<void> {
  await checkReplaceable(path);
  const { O_WRONLY, O_CREAT, O_APPEND, O_NOFOLLOW, O_NONBLOCK } = constants;
  await writeFlushAndClose(
    await open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK, mode),
    content,
  );
}

/** Flushes a file or a directory to disk, if the system allows it. */
export async function flushPath(path: string, kind: "file" | "directory"): Promise<void> {
  const { O_WRONLY, O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;
  await writeFlushAndClose(
    await open(path, kind === "file" ? O_WRONLY | O_NOFOLLOW | O_NONBLOCK : O_RDONLY),
    [],
  );
}

async function writeFlushAndClose(
  file: FileHandle,
  content: string | Iterable<Uint8Array>,
): Promise<boolean> {
  try {
    await writeFile(file, content);
    return await tryFlush(file);
  } finally {
    await file.close();
  }
}

async function tryFlush(file: FileHandle): Promise<boolean> {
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

/** Describes why a file is not a regular file. Returns undefined for a regular file. */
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
