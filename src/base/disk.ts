// The files of a data directory, real or simulated. Every method fails with the system's error.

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

/** A new file that only grows. */
export interface GrowingFile {
  /** Once it returns, the bytes survive a crash of the process. If it throws, some of them may be written. */
  append(bytes: Uint8Array): void;
  close(): void;
}

/** One directory. */
export interface Disk {
  /** For messages. */
  pathOf(name: string): string;
  list(): Promise<string[]>;
  sizeOf(name: string): Promise<number>;
  /** Anything but a regular file fails without a code, with a phrase that follows its name. */
  read(name: string): AsyncIterable<Uint8Array>;
  /** Atomic, and flushed. If `beforeReplacing` throws, the old file stays. */
  replace(name: string, content: Iterable<Uint8Array>, beforeReplacing?: () => void): Promise<void>;
  /** Flushed, and does not block the process. It creates a missing file. If it fails, a part may be written. */
  append(name: string, content: Iterable<Uint8Array>): Promise<void>;
  /** Fails if the file exists. */
  create(name: string): GrowingFile;
  /** Makes what a file has now survive a power cut. Without a name, the same for the directory's list of files. */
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
          for (let at = 0; at < bytes.length; ) at += writeSync(descriptor, bytes, at);
        },
        close: () => closeSync(descriptor),
      };
    },
    // Some systems cannot open a directory.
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

/** @internal */
export async function readWhole(disk: Disk, name: string): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of disk.read(name)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

const LEAST_SAVE_MS = 2_000;
const SLOW_BYTES_PER_MS = 2_000;

/** How long a stop waits for a slow disk to save that much. */
export function saveTimeoutMs(bytes: number): number {
  return Math.ceil(LEAST_SAVE_MS + bytes / SLOW_BYTES_PER_MS);
}
