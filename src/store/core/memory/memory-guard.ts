// Keeps the stores of a process from exhausting its memory. It reads what the process really takes, so queues, indexes
// and unused space all count.
//
// Invariant: it acts only near a limit. Evicting stores shrink first, then writes are refused, and then transfers.
// A shared limit, which other programs may have filled, only shrinks evicting stores.

import type { HeapUse, Memory, MemoryLimit } from "../../../base/core/memory.js";
import { nextTickMs } from "../../../base/core/ticks.js";

const MIB = 1_024 * 1_024;
/** The unit of the headroom below the container's limit. Small stores need little, however large the container is. */
const STEP = { ofLimit: 0.05, ofStores: 0.25, leastBytes: 8 * MIB, mostBytes: 64 * MIB };
/** The steps of headroom below which each measure begins. */
const HEADROOM = { announce: 5, evict: 3, refuseWrites: 2, refuseCopies: 1.5, refuseAll: 1 };
/** Beyond this share of its limit, V8 gives up after a few collections that free little. */
const SHORT_HEAP_SHARE = 0.8;
/** Pending calls are already in the heap. To end, they need at most this share of their size on top. */
const CALL_RESERVE_SHARE = 0.25;
/** Less than this does not endanger a process, so to refuse it would only add a fault. */
export const HARMLESS_BYTES = 2 * MIB;
const LOOK = { everyBytes: MIB, everyMs: 250 };
/** A look reads many files. So the pauses grow with the room: by one for each `perBytes`, up to `most` times. */
const SLACK = { perBytes: 256 * MIB, most: 8 };

/** What the guard allows one store at this member. */
export interface Allowance {
  /** For an evicting store: the size to which its copies may grow, or must shrink. */
  readonly maxBytes: number;
  readonly refusesWrites: boolean;
  readonly refusesCopies: boolean;
  /** The size at which the guard would act on it. */
  readonly roomBytes: number;
  /** Its size, over that. */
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
  /** Memory that it has, and will use again or give back. */
  readonly freeBytes: number;
  readonly evicts: boolean;
  allowance: Allowance;
}

interface Limits {
  readonly own: MemoryLimit;
  /** Of its own and the shared ones, the limit with the least free memory. */
  readonly tightest: MemoryLimit;
}

/** The guard of all stores of one peer. */
export class MemoryGuard {
  readonly memory: Memory;
  readonly stores = new Set<GuardedStore>();
  /** The calls of this peer that have not ended. */
  #callBytes = 0;
  /** Queues and caches, which are in the heap, must not grow. */
  isHeapShort = false;
  /** The container is about to end the process. */
  isExhausted = false;
  /** Applies while the heap is short. */
  #maxCallBytes = Infinity;
  #unseenBytes = 0;
  #lookedAtMs = 0;
  #slack = 1;
  #isWatching = false;
  #hasKeptCopies = false;
  /** Replaces the limits that the system reports. */
  readonly #givenBytes: number | undefined;

  constructor(memory: Memory, givenBytes?: number) {
    this.memory = memory;
    this.#givenBytes = givenBytes;
  }

  /** Names the limit that bounds a store. Empty if there is none. */
  describeLimit({ evicts }: GuardedStore): string {
    const { limitBytes, source } = this.#readLimits(evicts).tightest;
    return source === undefined ? "" : `${Math.round(limitBytes / MIB)} MiB (${source})`;
  }

  get refusesCalls(): boolean {
    return this.isHeapShort && this.#callBytes > this.#maxCallBytes;
  }

  /** A call has begun, or with a negative size has ended. */
  countCall(bytes: number): void {
    this.#callBytes += bytes;
    if (bytes > 0) this.onGrown(bytes);
  }

  /** A burst within one turn can exhaust the memory, so the guard does not only look by the clock. */
  onGrown(bytes: number): void {
    this.#unseenBytes += bytes;
    if (this.#unseenBytes >= this.#slack * LOOK.everyBytes) this.#look();
  }

  nextAtMs(): number {
    return this.#isWatching ? nextTickMs(this.#lookedAtMs, this.#slack * LOOK.everyMs) : Infinity;
  }

  onTimeout(now: number): void {
    if (now < this.nextAtMs()) return;
    this.#lookedAtMs = now;
    this.#look();
  }

  #readLimits(hasCaches: boolean): Limits {
    const own = this.memory.resident(this.#givenBytes);
    const shared = hasCaches && this.#givenBytes === undefined ? this.memory.shared?.() : undefined;
    const tightest = shared?.reduce((a, b) => (freeOf(b) < freeOf(a) ? b : a), own) ?? own;
    return { own, tightest };
  }

  #look(): void {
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
    const cacheBytes = Math.max(HARMLESS_BYTES, levelOf(caches, cacheRoomAbove(HEADROOM.evict)));
    const evictableBytes = sumOf(caches.map((bytes) => Math.max(0, bytes - HARMLESS_BYTES)));
    const writeRoom = roomAbove(HEADROOM.refuseWrites) + evictableBytes;
    const copyRoom = roomAbove(HEADROOM.refuseCopies) + evictableBytes;
    const calmRoom = cacheRoomAbove(HEADROOM.announce);
    const heapRoom = SHORT_HEAP_SHARE * heap.limitBytes - heap.usedBytes;
    this.#slack = slackOf(Math.min(calmRoom, heapRoom));
    this.#unseenBytes = 0;
    this.isExhausted = roomAbove(HEADROOM.refuseAll) < 0;
    this.isHeapShort = this.isExhausted || heapRoom < 0;
    this.#maxCallBytes = maxCallBytesOf(heap, roomAbove(0));
    // A member that has given up all its copies must notice when it has room again.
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

/** Endless room may only mean that the limits could not be read this time. */
function slackOf(roomBytes: number): number {
  if (roomBytes === Infinity) return 1;
  return Math.max(1, Math.min(SLACK.most, Math.floor(roomBytes / SLACK.perBytes)));
}

function stepOf({ limitBytes }: MemoryLimit, storeBytes: number): number {
  const share = Math.min(STEP.mostBytes, STEP.ofLimit * limitBytes, STEP.ofStores * storeBytes);
  return Math.max(STEP.leastBytes, share);
}

/** How much the pending calls may take. In the container they need room twice more, for their frames and their records. */
function maxCallBytesOf(heap: HeapUse, freeResidentBytes: number): number {
  const freeBytes = heap.limitBytes - heap.usedBytes;
  // The young generation may be all calls or all garbage. Half of the free heap is safe in either case.
  const inHeap = Math.max(freeBytes / 2, (freeBytes - heap.youngBytes) / CALL_RESERVE_SHARE);
  return Math.max(HARMLESS_BYTES, Math.min(inHeap, freeResidentBytes / 2));
}

/** The bound on each size with which their sum changes by `room`. So the largest cache shrinks first. */
function levelOf(sizes: readonly number[], room: number): number {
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
