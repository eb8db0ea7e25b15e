// Looks for an order of concurrent calls that explains their results: the search of Wing and Gong (1993), with the
// cache of Lowe (2017).

/** One call of a history. Its times only order it among the others. */
export interface Call<State> {
  readonly start: number;
  readonly end: number;
  /** Its outcome is unknown: it takes effect before its end, or never. */
  readonly isOptional: boolean;
  /** If given, the call follows the earlier calls of this caller that are not optional. */
  readonly caller?: unknown;
  /** Optional calls with the same `kind` and the same end can stand in for each other. */
  readonly kind?: string;
  /** The states that it may leave behind. There is none if its result does not fit. */
  step(state: State): readonly State[];
}

/** The longest order that explains its results, and the calls of which none can follow it. */
export interface DeadEnd<Made> {
  readonly order: readonly Made[];
  readonly stuck: readonly Made[];
}

/** The beginning of an order. Its sets have a bit for each call. */
interface Prefix<State, Made> {
  readonly state: State;
  /** The required calls in it. */
  readonly placed: bigint;
  readonly placedCount: number;
  /** The optional calls that are in it, or for which it is too late. */
  readonly spent: bigint;
  readonly last?: { readonly call: Made; readonly before: Prefix<State, Made> };
}

interface Entry<Made> {
  readonly call: Made;
  readonly bit: bigint;
  /** The required calls that must precede it. */
  readonly needs: bigint;
  /** The optional calls that cannot follow it. */
  readonly spends: bigint;
}

/** Returns undefined if the history is linearizable. States are compared as JSON. */
export function findDeadEnd<State, Made extends Call<State>>(
  initial: State,
  calls: readonly Made[],
): DeadEnd<Made> | undefined {
  const entries = entriesOf(calls);
  const requiredCount = calls.filter(({ isOptional }) => !isOptional).length;
  const cache = new Map<string, bigint[]>();
  let longest: Prefix<State, Made> = { state: initial, placed: 0n, placedCount: 0, spent: 0n };
  // Each round allows one more optional call, so that the cache rules out the orders that waste them.
  for (let round = [longest]; round.length > 0; ) {
    const nextRound: typeof round = [];
    for (let prefix = round.pop(); prefix !== undefined; prefix = round.pop()) {
      if (prefix.placedCount === requiredCount) return undefined;
      if (!addIfNew(cache, prefix)) continue;
      if (prefix.placedCount > longest.placedCount) longest = prefix;
      for (const entry of candidatesAfter(prefix, entries).reverse())
        (entry.call.isOptional ? nextRound : round).push(...extend(prefix, entry));
    }
    round = nextRound;
  }
  const order: Made[] = [];
  for (let { last } = longest; last !== undefined; { last } = last.before) order.unshift(last.call);
  return { order, stuck: candidatesAfter(longest, entries).map(({ call }) => call) };
}

function entriesOf<State, Made extends Call<State>>(calls: readonly Made[]): Entry<Made>[] {
  const entries: Entry<Made>[] = [];
  for (const call of calls.toSorted((one, other) => one.start - other.start)) {
    const bit = 1n << BigInt(entries.length);
    let needs = 0n;
    let spends = call.isOptional ? bit : 0n;
    for (const earlier of entries) {
      const { end, caller, isOptional } = earlier.call;
      const hasEnded = end < call.start;
      const isOwn = caller !== undefined && caller === call.caller;
      if (isOptional && hasEnded) spends |= earlier.bit;
      if (!isOptional && (hasEnded || isOwn)) needs |= earlier.bit;
    }
    entries.push({ call, bit, needs, spends });
  }
  return entries;
}

function candidatesAfter<State, Made extends Call<State>>(
  { placed, spent }: Prefix<State, Made>,
  entries: readonly Entry<Made>[],
): Entry<Made>[] {
  const taken = placed | spent;
  const candidates: Entry<Made>[] = [];
  let firstEnd = Infinity;
  for (const entry of entries) {
    const { call, bit, needs } = entry;
    if (call.start > firstEnd) break;
    if ((taken & bit) !== 0n || (placed & needs) !== needs) continue;
    if (!call.isOptional) firstEnd = Math.min(firstEnd, call.end);
    if (!candidates.some((other) => areTwins(call, other.call))) candidates.push(entry);
  }
  return candidates;
}

function areTwins<State>(one: Call<State>, other: Call<State>): boolean {
  if (!one.isOptional || !other.isOptional || one.kind === undefined) return false;
  return one.kind === other.kind && one.end === other.end;
}

function extend<State, Made extends Call<State>>(
  before: Prefix<State, Made>,
  { call, bit, spends }: Entry<Made>,
): Prefix<State, Made>[] {
  return call.step(before.state).map((state) => ({
    state,
    placed: call.isOptional ? before.placed : before.placed | bit,
    placedCount: before.placedCount + Number(!call.isOptional),
    spent: before.spent | spends,
    last: { call, before },
  }));
}

/** A prefix is not new if another has reached its state with the same required calls, and has spent no others. */
function addIfNew(cache: Map<string, bigint[]>, prefix: Prefix<unknown, unknown>): boolean {
  const id = `${prefix.placed.toString(32)} ${JSON.stringify(prefix.state)}`;
  const known = cache.get(id) ?? [];
  if (known.some((spent) => (spent & prefix.spent) === spent)) return false;
  cache.set(id, [...known, prefix.spent]);
  return true;
}
