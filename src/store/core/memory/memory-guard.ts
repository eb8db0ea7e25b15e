// Prevents the stores of a process from exhausting its memory. It measures the process's actual usage, so queues,
// indexes and unused space all count.
//
// Invariant: the guard acts only near a limit. As memory runs out, it first shrinks the evicting stores, then refuses
// writes, and then refuses transfers. Near a limit that is shared with other programs, it only shrinks the evicting
// stores.

import type { HeapUse, Memory, MemoryLimit } from "../../../base/core/memory.js";
import { nextTickMs } from "../../../base/core/timing/ticks.js";

const MIB = 1_024 * 1_024;
/**
 * Defines the unit in which `HEADROOM` measures the free memory below the container's limit. The unit is the smaller of
 * `ofLimit` times that limit and `ofStores` times the stores' size, clamped between `leastBytes` and `mostBytes`. Small
 * stores therefore need little free memory, however large the container is.
 */
const STEP = { ofLimit: 0.05, ofStores: 0.25, leastBytes: 8 * MIB, mostBytes: 64 * MIB };
/** The thresholds of free memory, in units of `STEP`, below which the memory guard takes each of these measures. */
const HEADROOM = { announce: 5, evict: 3, refuseWrites: 2, refuseCopies: 1.5, refuseAll: 1 };
/**
 * The heap counts as nearly full above this fraction of its limit. Beyond that point, V8 aborts the process after a few
 * garbage collections that free little.
 */
const SHORT_HEAP_SHARE = 0.8;
/**
 * The additional heap that pending calls need in order to complete, as a fraction of their size. It is small because
 * the calls themselves are already on the heap.
 */
const CALL_RESERVE_SHARE = 0.25;
/**
 * With fewer than `semiSpaces` of free heap, V8 runs one full collection after another, which is fatal in a nearly full
 * heap. Calls stop `marginShare` of the heap before that. A burst of up to `burstBytes` is still accepted, because it
 * usually completes within a few collections.
 */
const THRASHING = { semiSpaces: 2, marginShare: 0.05, burstBytes: 28 * MIB };
/**
 * An amount of memory that is too small to endanger the process. A store, queue or cache may use this much even when
 * memory is short.
 */
export const HARMLESS_BYTES = 2 * MIB;
const CHECK = { everyBytes: MIB, everyMs: 250 };
/**
 * Makes memory checks less frequent when there is plenty of free memory, because each check reads many files. The
 * interval between checks is multiplied by the free memory divided by `perBytes`, up to a factor of `most`.
 */
const SLACK = { perBytes: 256 * MIB, most: 8 };

/** How much memory one store may use at this member, as set by the process's memory guard. */
export interface Allowance {
  /**
   * The maximum size of an evicting store's shard copies at this member. Above this size, the store must evict values.
   */
  readonly maxBytes: number;
  readonly refusesWrites: boolean;
  readonly refusesCopies: boolean;
  /** The store size at which the memory guard would start to evict values or refuse writes. */
  readonly roomBytes: number;
  /** The store's size as a fraction of `roomBytes`. */
  readonly fullness: number;
}

export const FULL_ALLOWANCE: Allowance = {
  maxBytes: Infinity,
  refusesWrites: false,
  refusesCopies: false,
  roomBytes: Infinity,
  fullness: 0,
};

/** A store, as the guard sees it. */
export interface GuardedStore {
  readonly bytes: number;
  /** Memory that the store has allocated but is not using. It will be reused or released. */
  readonly freeBytes: number;
  readonly evicts: boolean;
  allowance: Allowance;
}

interface Limits {
  readonly own: MemoryLimit;
  /**
   * The memory limit that is closest to being reached: either the process's own limit, or a limit that it shares with
   * other processes.
   */
  readonly tightest: MemoryLimit;
}

/** Monitors memory for all stores of one peer. */
export class MemoryGuard {
  readonly memory: Memory;
  readonly stores = new Set<GuardedStore>();
  /** The total size of this peer's pending calls. */
  #callBytes = 0;
  /**
   * True while the heap is nearly full, or `isExhausted` is true. Queues and caches, which live on the heap, must then
   * not grow.
   */
  isHeapShort = false;
  /** True when the process is about to be killed for exceeding its container's memory limit. */
  isExhausted = false;
  /** The maximum total size of this peer's pending calls. */
  #maxCallBytes = Infinity;
  #unseenBytes = 0;
  #checkedAtMs = 0;
  #slack = 1;
  #isWatching = false;
  #hasKeptCopies = false;
  /** A configured memory limit, which overrides the limits that the system reports. */
  readonly #givenBytes: number | undefined;

  constructor(memory: Memory, givenBytes?: number) {
    this.memory = memory;
    this.#givenBytes = givenBytes;
  }

  /** Describes the memory limit that applies to a store. Returns an empty string if there is none. */
  describeLimit({ evicts }: GuardedStore): string {
    const { limitBytes, source } = this.#readLimits(evicts).tightest;
    return source === undefined ? "" : `${Math.round(limitBytes / MIB)} MiB (${source})`;
  }

  get refusesCalls(): boolean {
    return this.#callBytes > this.#maxCallBytes;
  }

  /** Accounts for a call that has started, or with a negative size, for a call that has completed. */
  countCall(bytes: number): void {
    this.#callBytes += bytes;
    if (bytes > 0) this.onGrown(bytes);
  }

  /**
   * Reports memory growth, and runs a check if enough has accumulated. A timer alone is not enough, because a burst
   * within one event-loop iteration can exhaust the memory.
   */
  onGrown(bytes: number): void {
    this.#unseenBytes += bytes;
    if (this.#unseenBytes >= this.#slack * CHECK.everyBytes) this.#checkMemory();
  }

  nextAtMs(): number {
    return this.#isWatching ? nextTickMs(this.#checkedAtMs, this.#slack * CHECK.everyMs) : Infinity;
  }

  onTimeout(now: number): void {
    if (now < this.nextAtMs()) return;
    this.#checkedAtMs = now;
    this.#checkMemory();
  }

  #readLimits(hasCaches: boolean): Limits {
    const own = this.memory.resident(this.#givenBytes);
    const shared = hasCaches && this.#givenBytes === undefined ? this.memory.shared?.() : undefined;
    const tightest = shared?.reduce((a, b) => (freeOf(b) < freeOf(a) ? b : a), own) ?? own;
    return { own, tightest };
  }

  #checkMemory(): void {
    const stores = [...this.stores];
    const heap = this.memory.heap();
    const caches = stores.filter(({ evicts }) => evicts).map(({ bytes }) => bytes);
    const { own, tightest } = this.#readLimits(caches.length > 0);
    const storeBytes = sumOf(stores.map(({ bytes }) => bytes));
    const reusableBytes = sumOf(stores.map(({ freeBytes }) => freeBytes));
    const roomAbove = (steps: number, limit = own): number =>
      freeOf(limit) + reusableBytes - steps * stepOf(limit, storeBytes);
    const cacheRoomAbove = (steps: number): number =>
      Math.min(roomAbove(steps), roomAbove(steps, tightest));
    const cacheBytes = Math.max(
      HARMLESS_BYTES,
      commonCapOf(caches, cacheRoomAbove(HEADROOM.evict)),
    );
    const evictableBytes = sumOf(caches.map((bytes) => Math.max(0, bytes - HARMLESS_BYTES)));
    const writeRoom = roomAbove(HEADROOM.refuseWrites) + evictableBytes;
    const copyRoom = roomAbove(HEADROOM.refuseCopies) + evictableBytes;
    const calmRoom = cacheRoomAbove(HEADROOM.announce);
    const heapRoom = SHORT_HEAP_SHARE * heap.limitBytes - heap.usedBytes;
    this.#slack = slackOf(Math.min(calmRoom, heapRoom));
    this.#unseenBytes = 0;
    this.isExhausted = roomAbove(HEADROOM.refuseAll) < 0;
    this.isHeapShort = this.isExhausted || heapRoom < 0;
    this.#maxCallBytes = Math.min(
      this.isHeapShort ? maxCallBytesOf(heap, roomAbove(0)) : Infinity,
      isNearThrashing(heap, this.#callBytes) ? THRASHING.burstBytes : Infinity,
    );
    // Keep checking memory even after this member has dropped all its copies, so that it notices when memory is free
    // again.
    this.#hasKeptCopies ||= storeBytes > 0;
    this.#isWatching = this.isHeapShort || (tightest.limitBytes < Infinity && this.#hasKeptCopies);
    for (const store of stores) {
      const { bytes, evicts } = store;
      const maxBytes = evicts ? cacheBytes : Math.max(HARMLESS_BYTES, bytes + writeRoom);
      store.allowance = {
        maxBytes: evicts && calmRoom < 0 ? maxBytes : Infinity,
        refusesWrites: !evicts && bytes > maxBytes,
        refusesCopies: bytes > HARMLESS_BYTES && (copyRoom < 0 || this.isExhausted),
        roomBytes: maxBytes,
        fullness: Math.min(1, bytes / maxBytes),
      };
    }
  }
}

function freeOf({ limitBytes, usedBytes }: MemoryLimit): number {
  return limitBytes - usedBytes;
}

/**
 * Returns the factor by which the interval between memory checks is lengthened, given the free memory. Infinite free
 * memory gives the factor 1, because it may only mean that the limits could not be read this time.
 */
function slackOf(roomBytes: number): number {
  if (roomBytes === Infinity) return 1;
  return Math.max(1, Math.min(SLACK.most, Math.floor(roomBytes / SLACK.perBytes)));
}

function stepOf({ limitBytes }: MemoryLimit, storeBytes: number): number {
  const share = Math.min(STEP.mostBytes, STEP.ofLimit * limitBytes, STEP.ofStores * storeBytes);
  return Math.max(STEP.leastBytes, share);
}

/**
 * Returns the maximum total size of pending calls. Calls may use only half of the free resident memory, because their
 * frames and their records each need as much memory as the calls themselves.
 */
function maxCallBytesOf(heap: HeapUse, freeResidentBytes: number): number {
  const freeBytes = heap.limitBytes - heap.usedBytes;
  // The heap-based limit on calls is at least half of the free heap. That is safe whether V8's young generation holds
  // live calls or only garbage, which cannot be determined here.
  const inHeap = Math.max(freeBytes / 2, (freeBytes - heap.youngBytes) / CALL_RESERVE_SHARE);
  return Math.max(HARMLESS_BYTES, Math.min(inHeap, freeResidentBytes / 2));
}

function isNearThrashing(heap: HeapUse, callBytes: number): boolean {
  const { usedBytes, youngBytes, semiSpaceBytes, limitBytes } = heap;
  // Pending calls survive the young generation, and then arrive in the old one all at once.
  const survivingBytes = Math.min(youngBytes, callBytes);
  const fatalBytes = Math.max(
    SHORT_HEAP_SHARE * limitBytes,
    limitBytes - THRASHING.semiSpaces * semiSpaceBytes,
  );
  return usedBytes + survivingBytes > fatalBytes - THRASHING.marginShare * limitBytes;
}

/**
 * Returns one size limit for all the caches with the given `sizes`, such that their total size changes by `room` bytes
 * (negative to shrink). Because the limit is the same for all, the largest cache shrinks first.
 */
function commonCapOf(sizes: readonly number[], room: number): number {
  const largestFirst = sizes.toSorted((a, b) => b - a);
  let total = room;
  for (const [index, size] of largestFirst.entries()) {
    total += size;
    if (total / (index + 1) >= (largestFirst[index + 1] ?? 0)) return total / (index + 1);
  }
  return 0;
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
