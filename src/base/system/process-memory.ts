// Two implementations of `Memory`: one for the real process, and one without limits for simulations.

import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import type { HeapUse, Memory, MemoryPage } from "../core/memory.js";
import { ownLimit, sharedLimits } from "./memory-limits.js";

/** A resizable ArrayBuffer, which is part of ES2024 and available in Node.js 20. */
type ResizableBuffer = ArrayBuffer & { resize(bytes: number): void };

const NO_LIMIT: HeapUse = { usedBytes: 0, youngBytes: 0, limitBytes: Infinity };
/** Without `--max-old-space-size`, about this fraction of the heap limit is available to the old generation. */
const OLD_SHARE = 0.9;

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
    const buffer: ResizableBuffer = Reflect.construct(ArrayBuffer, [
      bytes,
      { maxByteLength: bytes },
    ]);
    return new Page(buffer, () => buffer.resize(0));
  },
  heap: () => unlessDenied(heapUse) ?? NO_LIMIT,
  resident: (givenBytes) => unlessDenied(() => ownLimit(givenBytes)) ?? NO_LIMIT,
  shared: () => unlessDenied(sharedLimits) ?? [],
};

function heapUse(): HeapUse {
  // Bun's heap has no limit of its own.
  if ("bun" in process.versions) return NO_LIMIT;
  let usedBytes = 0;
  let youngBytes = 0;
  for (const space of getHeapSpaceStatistics()) {
    if (space.space_name.startsWith("new_")) youngBytes += space.space_used_size;
    else usedBytes += space.space_used_size;
  }
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const megabytes = [...flags.matchAll(/--max[-_]old[-_]space[-_]size[= ]([1-9]\d*)/g)].at(-1)?.[1];
  const wholeBytes = getHeapStatistics().heap_size_limit;
  return {
    usedBytes,
    youngBytes,
    limitBytes: Math.min(wholeBytes, Number(megabytes) * 2 ** 20 || OLD_SHARE * wholeBytes),
  };
}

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
