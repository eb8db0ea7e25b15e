// The threads that Node has for files and look-ups, and that the whole process shares: taken, as by an application
// that asks for names which no server knows.

import { closeSync, constants, open, openSync } from "node:fs";
import { join } from "node:path";
import { makePipe, testFolder } from "./folder.js";

/** As many as Node has unless told otherwise, and some more. */
const THREADS = 8;

/** Takes all of them; the returned function lets them go, and rejects where one was free before. */
export function takeSharedThreads(): () => Promise<void> {
  const pipe = join(testFolder(), "pipe");
  makePipe(pipe);
  let opened = 0;
  const opening = Array.from({ length: THREADS }, () => {
    return new Promise<void>((resolve, reject) => {
      // Waits for somebody who writes.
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
