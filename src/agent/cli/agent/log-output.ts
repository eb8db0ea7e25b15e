// Writes an agent's log to standard output without blocking. Lines are dropped if the reader is too slow or the write
// fails; they are counted and reported later.

import { fstatSync, writeFile } from "node:fs";

/** The maximum number of bytes of log lines that may wait to be written to standard output. */
const MAX_WAITING_BYTES = 1_048_576;
const STANDARD_OUTPUT = 1;

/** Writes a line, and calls back when it is written or has failed. */
export type WriteLine = (line: string, onEnd: (error?: Error | null) => void) => void;

/** Lines that were not written. */
export interface LostLines {
  readonly count: number;
  readonly reason: string;
}

/** Writes lines, and drops them while the queue is full. */
export class LogOutput {
  /** Called when writing works again after lines were dropped. */
  onLost: (lost: LostLines) => void = () => {};
  readonly #write: WriteLine;
  #waitingBytes = 0;
  #lostCount = 0;
  #lostReason = "";
  #onEmpty: () => void = () => {};

  constructor(write: WriteLine = standardOutput()) {
    this.#write = write;
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line);
    if (this.#waitingBytes + bytes > MAX_WAITING_BYTES) {
      this.#lose("its reader is too slow");
      return;
    }
    this.#waitingBytes += bytes;
    this.#write(line, (error) => {
      this.#waitingBytes -= bytes;
      if (error === undefined || error === null) this.#onWritten();
      else this.#lose(error.message);
      if (this.#waitingBytes === 0) this.#onEmpty();
    });
  }

  /** Resolves once all lines are written, or on timeout. */
  async flush(timeoutMs: number): Promise<void> {
    if (this.#waitingBytes === 0) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, timeoutMs);
      this.#onEmpty = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #lose(reason: string): void {
    this.#lostCount += 1;
    this.#lostReason = reason;
  }

  #onWritten(): void {
    if (this.#lostCount === 0 || this.#waitingBytes > MAX_WAITING_BYTES / 2) return;
    const lost = { count: this.#lostCount, reason: this.#lostReason };
    this.#lostCount = 0;
    this.onLost(lost);
  }
}

/**
 * Returns a function that writes lines to standard output asynchronously, because the reader or the disk may be slow.
 */
function standardOutput(): WriteLine {
  if (isFile()) return fileWriter(STANDARD_OUTPUT);
  const { stdout } = process;
  if (stdout.isTTY) unblock(stdout);
  // Ignore the stream's error events, because each write's callback receives its own error.
  stdout.removeAllListeners("error").on("error", () => {});
  return (line, onEnd) => void stdout.write(line, onEnd);
}

/**
 * Returns a function that writes lines to a file descriptor. Only one write is in flight at a time, so that lines stay
 * in order. Lines that arrive during a write are batched into the next write.
 */
export function fileWriter(descriptor: number): WriteLine {
  let waiting: { readonly line: string; readonly onEnd: Parameters<WriteLine>[1] }[] = [];
  let isWriting = false;
  const writeWaiting = (): void => {
    const written = waiting;
    waiting = [];
    isWriting = written.length > 0;
    if (!isWriting) return;
    writeFile(descriptor, written.map(({ line }) => line).join(""), (error) => {
      for (const { onEnd } of written) onEnd(error);
      writeWaiting();
    });
  };
  return (line, onEnd) => {
    waiting.push({ line, onEnd });
    if (!isWriting) writeWaiting();
  };
}

function isFile(): boolean {
  if (process.stdout.isTTY) return false;
  // On Windows, always treat standard output as a file. There a write to a pipe blocks too, and `fstat` fails for some
  // inherited handles.
  if (process.platform === "win32") return true;
  const stats = fstatSync(STANDARD_OUTPUT);
  return !stats.isFIFO() && !stats.isSocket();
}

/**
 * Makes terminal writes non-blocking. By default they block, for example after Ctrl-S. This is done only if libuv has
 * reopened the terminal for this process, so that other processes are not affected.
 */
function unblock(terminal: NodeJS.WriteStream): void {
  const handle: unknown = Reflect.get(terminal, "_handle");
  if (typeof handle !== "object" || handle === null) return;
  const setBlocking: unknown = Reflect.get(handle, "setBlocking");
  const isOwn = Reflect.get(handle, "fd") !== STANDARD_OUTPUT;
  if (isOwn && typeof setBlocking === "function") setBlocking.call(handle, false);
}
