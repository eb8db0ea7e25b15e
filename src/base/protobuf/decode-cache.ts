// Caches decoded values by their encoded bytes, so that decoding the same bytes again returns the same object. This is
// cheaper than decoding, and other caches that are keyed by the object's identity keep working.

/**
 * The initial and maximum number of slots, both powers of two. A value can be in one of two neighbouring slots. The
 * cache starts small, because a process may run many peers and most clusters are small.
 */
const FIRST_SLOTS = 2 ** 6;
const MAX_SLOTS = 2 ** 15;
/**
 * The number of slots per cached value. The table is sparse so that three values rarely contend for the same two slots.
 */
const SLOTS_EACH = 16;

/** An unused value is evicted after at least this many lookups, and at most twice as many. */
const EVICT_AFTER_LOOKUPS = 2 ** 12;

/**
 * After this many misses in a row, only a sample of the values is cached, until a lookup hits again. A cached value
 * lives long enough to reach V8's old generation, so a flood of distinct values would fill that with garbage.
 */
const FLOOD_MISSES = 1_024;
const FLOOD_SAMPLE_EVERY = 64;

/** The size limits of a cache. */
export interface CacheBounds {
  /** The size of the largest message that is cached. Longer messages are decoded each time. */
  readonly maxBytesEach: number;
  /** The total size of all cached messages. */
  readonly maxBytes: number;
}

/** A value and the bytes it was decoded from. */
export interface CacheEntry<Value> {
  /** The encoded bytes as a string with one character per byte. A typed array would take 200 bytes more. */
  readonly bytes: string;
  readonly hash: number;
  readonly value: Value;
  /**
   * The slot of the entry that followed this entry in the previous sequence of lookups. It predicts the next lookup,
   * because messages usually list their records in the same order.
   */
  nextSlot: number;
  /** The reference bit of the CLOCK algorithm: whether the value was used since the hand last passed its slot. */
  isInUse: boolean;
}

/**
 * A bounded hash table with CLOCK eviction. If both slots for a new value are taken, the new value evicts an old one.
 */
export class DecodeCache<Value> {
  readonly #bounds: CacheBounds;
  #slots: (CacheEntry<Value> | undefined)[] = newSlots(FIRST_SLOTS);
  #heldCount = 0;
  #heldBytes = 0;
  /** The clock hand: the next slot to consider for eviction. */
  #hand = 0;
  /**
   * How many slots the CLOCK eviction hand still has to advance, multiplied by {@link EVICT_AFTER_LOOKUPS} to keep the
   * count an integer.
   */
  #handDue = 0;
  #missesInARow = 0;

  constructor(bounds: CacheBounds) {
    this.#bounds = bounds;
  }

  /**
   * Returns the cache entry for the bytes of `source` from `start` to `end`, or undefined on a miss. `previous` is the
   * entry of the preceding lookup. To avoid hashing, the entry that followed `previous` last time is tried first.
   */
  recall(
    source: Uint8Array,
    start: number,
    end: number,
    previous: CacheEntry<Value> | undefined,
  ): CacheEntry<Value> | undefined {
    this.#evictUnused();
    const guess = previous === undefined ? undefined : this.#slots[previous.nextSlot];
    if (guess !== undefined && sameBytes(guess.bytes, source, start, end)) return this.#hit(guess);
    if (end - start > this.#bounds.maxBytesEach) return undefined;
    this.#missesInARow += 1;
    const slot = this.#heldSlot(source, start, end);
    const remembered = slot === undefined ? undefined : this.#slots[slot];
    if (slot === undefined || remembered === undefined) return undefined;
    if (previous !== undefined) previous.nextSlot = slot;
    return this.#hit(remembered);
  }

  /** Caches `value` as the decoding of the bytes from `start` to `end`. Returns undefined if the cache declines it. */
  remember(
    source: Uint8Array,
    start: number,
    end: number,
    value: Value,
    previous: CacheEntry<Value> | undefined,
  ): CacheEntry<Value> | undefined {
    if (end - start > this.#bounds.maxBytesEach) return undefined;
    const misses = this.#missesInARow;
    if (misses > FLOOD_MISSES && misses % FLOOD_SAMPLE_EVERY !== 0) return undefined;
    if (SLOTS_EACH * this.#heldCount >= this.#slots.length) this.#grow();
    const hash = hashBytes(source, start, end);
    const slot = this.#slotFor(hash);
    if (previous !== undefined) previous.nextSlot = slot;
    const remembered = {
      bytes: Buffer.from(source.buffer, source.byteOffset + start, end - start).toString("latin1"),
      hash,
      value,
      nextSlot: slot,
      isInUse: true,
    };
    this.#empty(slot);
    this.#put(slot, remembered);
    this.#makeRoom();
    return remembered;
  }

  #hit(entry: CacheEntry<Value>): CacheEntry<Value> {
    entry.isInUse = true;
    this.#missesInARow = 0;
    return entry;
  }

  /**
   * Advances the CLOCK hand and evicts unused values, sweeping all slots once per {@link EVICT_AFTER_LOOKUPS} lookups.
   * Eviction is eager because a rumor is looked up a few times and then never again.
   */
  #evictUnused(): void {
    this.#handDue += this.#slots.length;
    while (this.#handDue >= EVICT_AFTER_LOOKUPS) {
      this.#handDue -= EVICT_AFTER_LOOKUPS;
      const remembered = this.#slots[this.#hand];
      if (remembered?.isInUse === true) remembered.isInUse = false;
      else this.#empty(this.#hand);
      this.#hand = (this.#hand + 1) % this.#slots.length;
    }
  }

  #put(slot: number, remembered: CacheEntry<Value>): void {
    this.#empty(slot);
    this.#slots[slot] = remembered;
    this.#heldCount += 1;
    this.#heldBytes += remembered.bytes.length;
  }

  #grow(): void {
    if (this.#slots.length >= MAX_SLOTS) return;
    const held = this.#slots;
    this.#slots = newSlots(2 * held.length);
    this.#heldCount = 0;
    this.#heldBytes = 0;
    this.#hand = 0;
    for (const remembered of held) {
      if (remembered === undefined) continue;
      this.#put(this.#slotFor(remembered.hash), remembered);
    }
  }

  #makeRoom(): void {
    while (this.#heldBytes > this.#bounds.maxBytes) {
      this.#empty(this.#hand);
      this.#hand = (this.#hand + 1) % this.#slots.length;
    }
  }

  #empty(slot: number): void {
    const remembered = this.#slots[slot];
    if (remembered === undefined) return;
    this.#heldCount -= 1;
    this.#heldBytes -= remembered.bytes.length;
    this.#slots[slot] = undefined;
  }

  /** The slot that holds these bytes, if any. */
  #heldSlot(source: Uint8Array, start: number, end: number): number | undefined {
    const slot = hashBytes(source, start, end) & (this.#slots.length - 1);
    const first = this.#slots[slot];
    if (first !== undefined && sameBytes(first.bytes, source, start, end)) return slot;
    const neighbour = slot ^ 1;
    const second = this.#slots[neighbour];
    const isSecond = second !== undefined && sameBytes(second.bytes, source, start, end);
    return isSecond ? neighbour : undefined;
  }

  /** Chooses the slot for a new value: its hash's slot, or the neighbouring slot if only that one is free. */
  #slotFor(hash: number): number {
    const slot = hash & (this.#slots.length - 1);
    return this.#slots[slot] !== undefined && this.#slots[slot ^ 1] === undefined ? slot ^ 1 : slot;
  }
}

function newSlots<Value>(count: number): (CacheEntry<Value> | undefined)[] {
  return new Array<CacheEntry<Value> | undefined>(count);
}

function hashBytes(source: Uint8Array, start: number, end: number): number {
  let hash = 0x811c_9dc5;
  for (let index = start; index < end; index += 1) {
    hash = Math.imul(hash ^ (source[index] ?? 0), 0x0100_0193);
  }
  return hash ^ (hash >>> 15);
}

function sameBytes(held: string, source: Uint8Array, start: number, end: number): boolean {
  const { length } = held;
  if (length !== end - start) return false;
  for (let index = 0; index < length; index += 1) {
    if (held.charCodeAt(index) !== source[start + index]) return false;
  }
  return true;
}
