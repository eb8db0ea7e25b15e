// The memory of a process, real or simulated.

/** A memory limit, and how much of it is in use. */
interface MemoryUse {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

/** A limit on resident memory. */
export interface MemoryLimit extends MemoryUse {
  /** A description of where the limit comes from, for messages to an operator. */
  readonly source?: string;
}

/** The usage and limit of the JavaScript heap's old generation. */
export interface HeapUse extends MemoryUse {
  /** The bytes used in the young generation. Objects that survive there will need space in the old generation. */
  readonly youngBytes: number;
  /** How many bytes one collection of the young generation may move to the old generation. */
  readonly semiSpaceBytes: number;
}

/** A block of memory (a page) outside the JavaScript heap, in which bytes and strings can be stored. */
export interface MemoryPage {
  readonly bytes: Uint8Array;
  read(encoding: "latin1" | "utf16le", start: number, end: number): string;
  write(encoding: "latin1" | "utf16le", start: number, text: string): void;
  /** Returns the page's memory to the operating system. The page must not be used afterwards. */
  release(): void;
}

/** Allocates memory pages, and reports how close the process is to its memory limits. */
export interface Memory {
  /** The preferred size of a page. */
  readonly pageBytes: number;
  allocate(bytes: number): MemoryPage;
  heap(): HeapUse;
  /**
   * Returns the usage and limit of the container's resident memory. Outside a container, it returns this process's
   * usage, and the limit of its cgroup or else the machine's memory. `givenBytes` sets an explicit limit for this
   * process.
   */
  resident(givenBytes?: number): MemoryLimit;
  /** Returns the memory limits that this process shares with other processes. */
  shared?(): MemoryLimit[];
}
