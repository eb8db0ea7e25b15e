// Access to the files of a data directory, real or simulated. The methods pass on the operating system's errors.

import { closeSync, constants, openSync, renameSync, unlinkSync, writeSync } from "node:fs";
import { lstat, readdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import {
  appendRegularFile,
  flushPath,
  readRegularChunks,
  renameFile,
  replaceRegularFile,
} from "./regular-file.js";

const FILE_MODE = 0o600;

/** A newly created, append-only file. */
export interface AppendOnlyFile {
  /**
   * Appends synchronously. After it returns, the bytes survive a crash of the process. If it throws, some of the bytes
   * may have been written.
   */
  append(bytes: Uint8Array): void;
  close(): void;
}

/** The file operations on one directory. */
export interface Disk {
  /** Returns a file's path, for use in log and error messages. */
  pathOf(name: string): string;
  list(): Promise<string[]>;
  sizeOf(name: string): Promise<number>;
  /**
   * Reads a file in chunks. If it is not a regular file, this throws an error without a `code`. The error's message,
   * such as "is a pipe, not a regular file", is meant to be appended to the file's name.
   */
  read(name: string): AsyncIterable<Uint8Array>;
  /**
   * Replaces a file atomically, and flushes the new content to disk. If `beforeReplacing` throws, the old file is kept.
   */
  replace(name: string, content: Iterable<Uint8Array>, beforeReplacing?: () => void): Promise<void>;
  /**
   * Appends asynchronously and flushes to disk, creating the file if it is missing. On failure, part of the content may
   * have been written.
   */
  append(name: string, content: Iterable<Uint8Array>): Promise<void>;
  /** Creates an append-only file. Throws if the file already exists. */
  create(name: string): AppendOnlyFile;
  /**
   * Flushes a file to disk (fsync), so that it survives a power failure. Without a name, it flushes the directory's
   * entries.
   */
  sync(name?: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  renameNow(from: string, to: string): void;
  remove(name: string): Promise<void>;
  removeNow(name: string): void;
}

export function realDisk(dir: string): Disk {
  const pathOf = (name: string): string => join(dir, name);
  return {
    pathOf,
    list: () => readdir(dir),
    sizeOf: async (name) => (await lstat(pathOf(name))).size,
    read: (name) => readRegularChunks(pathOf(name)),
    async replace(name, content, beforeReplacing) {
      await replaceRegularFile(pathOf(name), content, FILE_MODE, beforeReplacing);
    },
    append: (name, content) => appendRegularFile(pathOf(name), content, FILE_MODE),
    create(name) {
      const { O_WRONLY, O_CREAT, O_EXCL } = constants;
      const descriptor = openSync(pathOf(name), O_WRONLY | O_CREAT | O_EXCL, FILE_MODE);
      return {
        append(bytes) {
          for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at);
        },
        close: () => closeSync(descriptor),
      };
    },
    // Errors for the directory are ignored, because some systems cannot open a directory.
    sync: (name) =>
      name === undefined
        ? flushPath(dir, "directory").catch(() => {})
        : flushPath(pathOf(name), "file"),
    rename: (from, to) => renameFile(pathOf(from), pathOf(to)),
    renameNow: (from, to) => renameSync(pathOf(from), pathOf(to)),
    remove: (name) => unlink(pathOf(name)),
    removeNow: (name) => unlinkSync(pathOf(name)),
  };
}

/**
 * Reads a complete file into one buffer.
 *
 * @internal
 */
export async function readWhole(disk: Disk, name: string): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(disk.read(name)));
}

const LEAST_SAVE_MS = 2_000;
const SLOW_BYTES_PER_MS = 2_000;

/** How long a stopping peer waits for this many bytes to be saved. It allows for a slow disk. */
export function saveTimeoutMs(bytes: number): number {
  return Math.ceil(LEAST_SAVE_MS + bytes / SLOW_BYTES_PER_MS);
}
