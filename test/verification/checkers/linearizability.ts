// Checks linearizability: searches for an order of concurrent calls that explains their results. It uses the algorithm
// of Wing and Gong (1993), with the cache of Lowe (2017).

/** One call in a history. `start` and `end` are only used to order it relative to other calls. */
export interface Call<State> {
  readonly start: number;
  readonly end: number;
  /** True if the call's outcome is unknown: it takes effect at some point before `end`, or never. */
  readonly isOptional: boolean;
  /**
   * Identifies who made the call. If set, the call must be ordered after that caller's earlier calls, except those
   * whose outcome is unknown.
   */
  readonly caller?: unknown;
  /**
   * Describes the operation and its arguments. Calls with an unknown outcome that have the same `kind` and the same
   * `end` are interchangeable, so the search tries only one of them.
   */
  readonly kind?: string;
  /**
   * Returns the states in which the call may leave the system. The list is empty if the call's result is impossible in
   * `state`.
   */
  step(state: State): readonly State[];
}

/**
 * Where the search got stuck: `order` is the longest valid order that it found, and `stuck` lists the candidates for
 * the next call, none of which leads further.
 */
export interface DeadEnd<Made> {
  readonly order: readonly Made[];
  readonly stuck: readonly Made[];
}

/**
 * A partial ordering of the calls, which the linearizability search tries to extend. `placed` and `spent` are bit sets
 * with one bit for each call.
 */
interface Prefix<State, Made> {
  readonly state: State;
  /** A bit set of the calls with a known outcome that this partial ordering contains. */
  readonly placed: bigint;
  readonly placedCount: number;
  /**
   * A bit set of the calls with an unknown outcome that can no longer be appended to this partial ordering. Each such
   * call is either in the ordering already, or ended before one of the ordering's calls started.
   */
  readonly spent: bigint;
  readonly last?: { readonly call: Made; readonly before: Prefix<State, Made> };
}

interface Entry<Made> {
  readonly call: Made;
  readonly bit: bigint;
  /** A bit set of the calls with a known outcome that must be ordered before this call. */
  readonly needs: bigint;
  /**
   * A bit set of the unknown-outcome calls that cannot be ordered after this call, because they ended before it
   * started. It includes this call itself if its outcome is unknown.
   */
  readonly spends: bigint;
}

/**
 * Searches for an order of the calls that explains their results. Returns undefined if there is one, meaning that the
 * history is linearizable. Otherwise returns where the search got stuck. States are compared as JSON.
 */
export function findDeadEnd<State, Made extends Call<State>>(
  initial: State,
  calls: readonly Made[],
): DeadEnd<Made> | undefined {
  const entries = entriesOf(calls);
  const requiredCount = calls.filter(({ isOptional }) => !isOptional).length;
  const cache = new Map<string, bigint[]>();
  let longest: Prefix<State, Made> = { state: initial, placed: 0n, placedCount: 0, spent: 0n };
  // Search in rounds. Each round allows an ordering to contain one more call whose outcome is unknown. Orderings with
  // fewer such calls are therefore cached first, and a later ordering can be pruned if it needs more of them to reach
  // the same state.
  for (let round = [longest]; round.length > 0;) {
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

/**
 * Adds a partial ordering of the calls to the cache. Returns false if a cached ordering makes the new ordering
 * redundant. That is the case if both have the same state and the same completed calls, and every unknown-outcome call
 * that the new ordering can still use is also available to the cached ordering.
 */
function addIfNew(cache: Map<string, bigint[]>, prefix: Prefix<unknown, unknown>): boolean {
  const id = `${prefix.placed.toString(32)} ${JSON.stringify(prefix.state)}`;
  const known = cache.get(id) ?? [];
  if (known.some((spent) => (spent & prefix.spent) === spent)) return false;
  cache.set(id, [...known, prefix.spent]);
  return true;
}
