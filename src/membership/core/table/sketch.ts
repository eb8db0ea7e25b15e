// A rateless invertible Bloom lookup table (Yang et al., SIGCOMM 2024). A set is encoded as a list of coded symbols,
// and the difference of two sets can be decoded from any sufficiently long prefix of their lists. The bytes needed grow
// with the size of the difference, not with the size of the sets.

/** An element of the set: 64 bits of a record's hash, plus a 32-bit checksum that validates a decoded element. */
export interface SketchItem {
  readonly high: number;
  readonly low: number;
  readonly check: number;
}

/** One cell of the invertible Bloom lookup table: the XOR of all set elements that map to the cell, and their count. */
export interface CodedSymbol {
  high: number;
  low: number;
  check: number;
  /** The number of elements, modulo 2^32. It may be negative after a subtraction. */
  count: number;
}

/** The elements that are in only one of two sets. */
export interface Difference {
  /** The elements that only our set contains. */
  readonly ours: readonly SketchItem[];
  /** The elements that only their set contains. */
  readonly theirs: readonly SketchItem[];
}

/**
 * The first `length` cells (coded symbols) of a set's rateless invertible Bloom lookup table, updated as elements are
 * added and removed.
 */
export class Sketch {
  readonly symbols: readonly CodedSymbol[];

  constructor(length: number) {
    const symbols: CodedSymbol[] = [];
    while (symbols.length < length) symbols.push({ high: 0, low: 0, check: 0, count: 0 });
    this.symbols = symbols;
  }

  add(item: SketchItem): void {
    applyItem(this.symbols, item, 1);
  }

  subtract(item: SketchItem): void {
    applyItem(this.symbols, item, -1);
  }

  /** Adds all elements of another sketch of the same length. */
  addSketch(other: Sketch): void {
    for (const [index, symbol] of other.symbols.entries()) {
      const own = this.symbols[index];
      if (own === undefined) return;
      own.high ^= symbol.high;
      own.low ^= symbol.low;
      own.check ^= symbol.check;
      own.count += symbol.count;
    }
  }
}

/**
 * Decodes the difference of two sets from their lists of coded symbols (invertible Bloom lookup table cells). If the
 * lists differ in length, only the common prefix is used. Returns undefined if there are too few symbols.
 */
export function differenceOf(
  ours: readonly CodedSymbol[],
  theirs: readonly CodedSymbol[],
): Difference | undefined {
  const symbols = subtracted(ours, theirs);
  const onlyOurs: SketchItem[] = [];
  const onlyTheirs: SketchItem[] = [];
  const pure = symbols.filter(isPure);
  for (let symbol = pure.pop(); symbol !== undefined; symbol = pure.pop()) {
    // Decoding another element may have emptied this symbol since it was queued.
    if (!isPure(symbol)) continue;
    // A valid sketch cannot yield more elements than it has symbols, so this one is forged.
    if (onlyOurs.length + onlyTheirs.length > symbols.length) return undefined;
    const { high, low, check, count } = symbol;
    const item = { high, low, check };
    (count === 1 ? onlyOurs : onlyTheirs).push(item);
    eachSymbolOf(item, symbols, (touched) => {
      change(touched, item, -count);
      if (isPure(touched)) pure.push(touched);
    });
  }
  const isDecoded = symbols.every(({ high, low, count }) => high === 0 && low === 0 && count === 0);
  return isDecoded ? { ours: onlyOurs, theirs: onlyTheirs } : undefined;
}

/**
 * Adds a set element to (`sign` 1) or removes it from (`sign` -1) each cell of the lookup table that the element maps
 * to.
 */
function applyItem(symbols: readonly CodedSymbol[], item: SketchItem, sign: 1 | -1): void {
  eachSymbolOf(item, symbols, (symbol) => change(symbol, item, sign));
}

function subtracted(ours: readonly CodedSymbol[], theirs: readonly CodedSymbol[]): CodedSymbol[] {
  const length = Math.min(ours.length, theirs.length);
  const symbols: CodedSymbol[] = [];
  for (let index = 0; index < length; index += 1) {
    const [a, b] = [ours[index], theirs[index]];
    if (a === undefined || b === undefined) break;
    symbols.push({
      high: (a.high ^ b.high) | 0,
      low: (a.low ^ b.low) | 0,
      check: (a.check ^ b.check) | 0,
      count: (a.count - b.count) | 0,
    });
  }
  return symbols;
}

function change(symbol: CodedSymbol, item: SketchItem, by: number): void {
  symbol.high = (symbol.high ^ item.high) | 0;
  symbol.low = (symbol.low ^ item.low) | 0;
  symbol.check = (symbol.check ^ item.check) | 0;
  symbol.count = (symbol.count + by) | 0;
}

/** True when a symbol holds exactly one element. */
function isPure({ high, low, check, count }: CodedSymbol): boolean {
  return (count === 1 || count === -1) && checkOf(high, low) === check;
}

/**
 * An element's checksum. It is a nonlinear hash of the element, so that the sum of several elements is not mistaken for
 * a single element.
 */
export function checkOf(high: number, low: number): number {
  let hash = Math.imul(high ^ 0x9e37_79b9, 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 15) ^ low, 0xc2b2_ae35);
  hash = Math.imul(hash ^ (hash >>> 13), 0x27d4_eb2f);
  return (hash ^ (hash >>> 16)) | 0;
}

/**
 * Calls `run` for each coded symbol (table cell) that an element maps to. Every element maps to the first symbol, and
 * to later symbols with decreasing probability, so that a prefix of any length is a valid table.
 */
function eachSymbolOf(
  { high, low }: SketchItem,
  symbols: readonly CodedSymbol[],
  run: (symbol: CodedSymbol) => void,
): void {
  let state = (high ^ Math.imul(low, 0x9e37_79b9)) | 0;
  let index = 0;
  while (index < symbols.length) {
    const symbol = symbols[index];
    if (symbol !== undefined) run(symbol);
    state = (state + 0x6d2b_79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed);
    const uniform = ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
    // Skip ahead by a random distance. Its distribution is chosen so that the probability of the element mapping to
    // symbol i is `1/(1+i/2)`.
    index += Math.max(1, Math.ceil((index + 1.5) * (1 / Math.sqrt(1 - uniform) - 1)));
  }
}
