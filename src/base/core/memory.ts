// The memory of a process, real or simulated.

/** How much of a limit is taken. */
interface MemoryUse {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** A limit on resident memory. */
export interface MemoryLimit extends MemoryUse {
  /** What sets it, in words for an operator. */
  readonly source?: string;
}

/** The old generation of the JavaScript heap. */
export interface HeapUse extends MemoryUse {
  /** The young generation, whose survivors will need room in the old one. */
  readonly youngBytes: number;
}

/** Bytes outside the JavaScript heap. */
export interface MemoryPage {
  readonly bytes: Uint8Array;
  read(encoding: "latin1" | "utf16le", start: number, end: number): string;
  write(encoding: "latin1" | "utf16le", start: number, text: string): void;
  /** Gives the bytes back to the system. The page must not be used afterwards. */
  release(): void;
}

/** Allocates pages, and says how close the process is to its limits. */
export interface Memory {
  /** The size in which pages are best allocated. */
  readonly pageBytes: number;
  allocate(bytes: number): MemoryPage;
  heap(): HeapUse;
  /** The container, or without one this process on its machine. A given limit applies to this process. */
  resident(givenBytes?: number): MemoryLimit;
  /** The limits that this process shares with others. */
  shared?(): MemoryLimit[];
}
