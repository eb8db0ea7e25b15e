// Two implementations of `Memory`: one for the real process, and one without limits for simulations.

import type { HeapUse, Memory, MemoryPage } from "../core/memory.js";
import { heapUse } from "./heap-use.js";
import { ownLimit, sharedLimits } from "./memory-limits.js";

const NO_LIMIT: HeapUse = { usedBytes: 0, youngBytes: 0, semiSpaceBytes: 0, limitBytes: Infinity };

class Page implements MemoryPage {
  readonly bytes: Buffer;
  readonly release: () => void;

  constructor(buffer: ArrayBuffer, release: () => void) {
    // Avoid `Buffer.from`: it gives each view of a resizable buffer its own V8 hidden class, which makes every access
    // slow.
    this.bytes = Object.setPrototypeOf(
      new Uint8Array(buffer, 0, buffer.byteLength),
      Buffer.prototype,
    );
    this.release = release;
  }

  read(encoding: BufferEncoding, start: number, end: number): string {
    return this.bytes.toString(encoding, start, end);
  }

  write(encoding: BufferEncoding, start: number, text: string): void {
    this.bytes.write(text, start, encoding);
  }
}

export const UNLIMITED_MEMORY: Memory = {
  pageBytes: 4_096,
  allocate: (bytes) => new Page(new ArrayBuffer(bytes), () => {}),
  heap: () => NO_LIMIT,
  resident: () => NO_LIMIT,
};

export const PROCESS_MEMORY: Memory = {
  pageBytes: 256 * 1_024,
  // Use a resizable buffer, because shrinking it returns its memory to the operating system at once. A normal buffer is
  // freed only by garbage collection, and malloc then keeps the memory.
  allocate(bytes) {
    const buffer = new ArrayBuffer(bytes, { maxByteLength: bytes });
    return new Page(buffer, () => buffer.resize(0));
  },
  // Bun's heap has no limit of its own.
  heap: () => ("bun" in process.versions ? NO_LIMIT : (unlessDenied(heapUse) ?? NO_LIMIT)),
  resident: (givenBytes) => unlessDenied(() => ownLimit(givenBytes)) ?? NO_LIMIT,
  shared: () => unlessDenied(sharedLimits) ?? [],
};

/**
 * Returns undefined if reading the memory statistics fails. A sandbox may deny access to them, and a process without
 * free file descriptors cannot read them.
 */
function unlessDenied<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
