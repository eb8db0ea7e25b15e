// Blocks the libuv thread pool, which the whole process shares for file access and DNS lookups. This simulates an
// application whose DNS lookups hang.

import { closeSync, constants, open, openSync } from "node:fs";
import { join } from "node:path";
import { makePipe, testFolder } from "./folder.js";

/** The number of blocking calls to start. It exceeds the four threads of Node's default pool. */
const THREADS = 8;

/**
 * Blocks all threads of the libuv pool, and returns a function that releases them. That function rejects if a blocking
 * call had returned before the release, because the pool was then not fully blocked.
 */
export function takeSharedThreads(): () => Promise<void> {
  const pipe = join(testFolder(), "pipe");
  makePipe(pipe);
  let opened = 0;
  const opening = Array.from({ length: THREADS }, () => {
    return new Promise<void>((resolve, reject) => {
      // Opening a pipe for reading blocks until a writer opens it.
      open(pipe, constants.O_RDONLY, (error, file) => {
        if (error !== null) return reject(error);
        opened += 1;
        closeSync(file);
        resolve();
      });
    });
  });
  return async () => {
    const before = opened;
    const writer = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK);
    await Promise.all(opening);
    closeSync(writer);
    if (before > 0) throw new Error("the threads were not taken");
  };
}
