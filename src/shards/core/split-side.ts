// The rule that only the larger side of a split goes on, as in Akka's keep-majority strategy. It is applied separately
// to each store, shard set, singleton and to scheduled jobs. The members that could hold the group are its voters.
//
// A voter is silent if it has failed and is not known to have crashed. It may be running on the other side of a split.
//
// Invariant: two sides that know the same voters never both go on. Of two equal sides, the side with the youngest voter
// goes on, so that a replacement for a vanished voter breaks the tie.

import type { Membership } from "../../mesh/core/member-lookup.js";

/**
 * The larger side stops counting a silent voter after this time, so that losses minutes apart do not add up. A smaller
 * side has noticed all its losses by then.
 */
export const INCIDENT_MS = 120_000;
/** The time that a port probe may need to show that a failed voter has crashed. */
const PROBE_MS = 1_200;
/**
 * How long a side that was outnumbered still waits after it has grown. The members of the other side return one by one,
 * and those that are still missing may hold its shards.
 */
const REUNION_MS = 2_000;

/** What a peer does on the smaller side of a network split. */
export type WhenSplit = "stop" | "continue";

/**
 * - `larger`: this side goes on;
 * - `unsure`: calls wait, because a failed voter may have crashed, or a split has only just ended;
 * - `isolated`: no member answers this peer, so the other voters will probably go on without it;
 * - `outnumbered`: this side is the smaller one.
 */
export type SideVerdict = "larger" | "unsure" | "isolated" | "outnumbered";

/** One process that votes. */
export interface Voter {
  readonly address: string;
  readonly generation: number;
}

interface SilentVoter extends Voter {
  readonly sinceMs: number;
  isCounted: boolean;
}

export interface SideContext {
  readonly membership: Pick<
    Membership,
    "address" | "statusOf" | "generation" | "generationOf" | "endedGenerationOf"
  >;
  /** The live members whose application thread is blocked. */
  readonly blocked: ReadonlySet<string>;
  readonly whenSplit: WhenSplit;
  /** Whether this peer hears from no member, although it still lists some. */
  isUnanswered(): boolean;
  /** Whether this peer has replicated the registry entries of a live member. */
  knowsEntriesOf(address: string): boolean;
}

/** This member's side of a possible split, for one group. */
export class SplitSide {
  verdict: SideVerdict = "larger";
  /** How long the larger side remembers a silent voter. */
  rememberMs = INCIDENT_MS;
  readonly #context: SideContext;
  /** The generations of the live voters, by address. */
  readonly #live = new Map<string, number>();
  readonly #silent = new Map<string, SilentVoter>();
  #outnumberedAtMs = Number.NEGATIVE_INFINITY;
  /** Whether the last silent voter has returned, so that no member of the other side is missing any more. */
  #isReunited = false;
  /** When a silent voter last returned to this side while it had stopped. The waits for the others then begin anew. */
  #regainedAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: SideContext) {
    this.#context = context;
  }

  get goesOn(): boolean {
    return this.verdict === "larger";
  }

  /** Whether this peer serves even on the smaller side. */
  get ignoresSplits(): boolean {
    return this.#context.whenSplit === "continue";
  }

  /** Whether this side goes on because it is larger than another side. */
  get hasOutweighed(): boolean {
    return this.goesOn && this.#silent.size > 0 && !this.ignoresSplits;
  }

  get silent(): Voter[] {
    return [...this.#silent.values()];
  }

  /** The time at which the latest voter fell silent, or -Infinity if none is silent. */
  get silentSinceMs(): number {
    return Math.max(...Array.from(this.#silent.values(), (voter) => this.#awaitedSinceMs(voter)));
  }

  /** Whether {@link review} must be called periodically. */
  get isUnsettled(): boolean {
    return this.#silent.size > 0 || !this.goesOn;
  }

  /** Why this side serves nothing, and what to do about it. Undefined if it goes on, or only waits for a moment. */
  get fault(): string | undefined {
    const cure =
      "Repair the network, or start replacements. If those members are gone for good, run gossip forget for each";
    if (this.verdict === "isolated")
      return `no other member answers this one, so they may go on without it. ${cure}`;
    if (this.verdict !== "outnumbered") return undefined;
    const addresses = [...this.#silent.keys()];
    const named = addresses.slice(0, 3).join(", ") + (addresses.length > 3 ? " and more" : "");
    return `this member reaches only ${this.#live.size} of ${this.#live.size + addresses.length} holders, and the others (${named}) may go on without it. ${cure}`;
  }

  isSilent(address: string): boolean {
    return this.#silent.has(address);
  }

  /**
   * Whether these members would go on if a split cut them off from all other voters. Blocked voters are not counted
   * against them, because those take over nothing.
   */
  prevails(addresses: readonly string[]): boolean {
    if (this.ignoresSplits) return true;
    const count = addresses.filter((address) => this.#live.has(address)).length;
    if (2 * count > this.#live.size + this.#silent.size) return true;
    const voters = this.#liveVoters;
    const others = voters.filter(
      ({ address }) => !addresses.includes(address) && !this.#context.blocked.has(address),
    );
    const own = voters.filter(({ address }) => addresses.includes(address));
    return outweighs(own, [...others, ...this.#counted]);
  }

  /** Whether the remaining live voters would be the larger side if a split cut off the voters at `addresses`. */
  prevailsWithout(addresses: readonly string[]): boolean {
    const { blocked } = this.#context;
    return this.prevails(
      [...this.#live.keys()].filter((at) => !addresses.includes(at) && !blocked.has(at)),
    );
  }

  onVoter(address: string, now: number): void {
    const { membership } = this.#context;
    const isOwn = address === membership.address;
    this.#live.set(address, isOwn ? membership.generation() : membership.generationOf(address));
    const hasReturned = this.#silent.get(address)?.generation === this.#live.get(address);
    if (hasReturned && !this.goesOn) this.#regainedAtMs = now;
    if (this.#silent.delete(address)) this.#isReunited = this.#silent.size === 0;
  }

  /** Called when a voter has withdrawn, left or crashed. */
  onDeparted(address: string): void {
    if (!this.#live.delete(address) || !this.goesOn) return;
    // The other side of a split cannot see this departure, and still counts the voter for this side. Stop counting one
    // silent voter in exchange, so that a scale-down does not turn the larger side into the smaller one.
    const [oldest] = this.#counted.sort(compareAges);
    if (oldest !== undefined) oldest.isCounted = false;
  }

  onFailed(address: string, now: number): void {
    const generation = this.#live.get(address);
    this.#live.delete(address);
    if (generation !== undefined) this.onReported({ address, generation }, now);
  }

  /** Counts a silent voter. Another member may have reported it, if it failed before this member joined. */
  onReported(voter: Voter, now: number): void {
    const { address } = voter;
    if (this.#live.has(address) || this.#silent.has(address) || !this.#maySplit(voter)) return;
    this.#silent.set(address, { ...voter, sinceMs: now, isCounted: true });
    this.#isReunited = false;
  }

  onCrashed(address: string): void {
    this.#silent.delete(address);
  }

  /** Drops the voters that are no longer silent, and recomputes the verdict. */
  review(now: number): void {
    if (this.verdict === "outnumbered") this.#outnumberedAtMs = now;
    for (const voter of this.#silent.values()) {
      const isOver = this.goesOn && now - this.#awaitedSinceMs(voter) >= this.rememberMs;
      if (isOver || !this.#maySplit(voter)) this.#silent.delete(voter.address);
    }
    if (!this.ignoresSplits) this.verdict = this.#verdictAt(now);
  }

  get #liveVoters(): Voter[] {
    return Array.from(this.#live, ([address, generation]) => ({ address, generation }));
  }

  get #counted(): SilentVoter[] {
    return [...this.#silent.values()].filter(({ isCounted }) => isCounted);
  }

  #awaitedSinceMs({ sinceMs }: SilentVoter): number {
    return Math.max(sinceMs, this.#regainedAtMs);
  }

  #verdictAt(now: number): SideVerdict {
    const { membership, isUnanswered } = this.#context;
    const [live, silent] = [this.#silent.size > 0 ? this.#liveVoters : [], this.#counted];
    if (!outweighs(live, silent)) {
      const probed = silent.filter(({ sinceMs }) => now - sinceMs >= PROBE_MS);
      return outweighs(live, probed) && this.verdict !== "isolated" ? "unsure" : "outnumbered";
    }
    if (isUnanswered() && !this.prevails([membership.address])) return "isolated";
    return now - this.#outnumberedAtMs < REUNION_MS && !this.#isReunited ? "unsure" : "larger";
  }

  /** Whether the voter's process may still be running on the other side of a split. */
  #maySplit({ address, generation }: Voter): boolean {
    const { membership, knowsEntriesOf } = this.#context;
    if (address === membership.address || membership.endedGenerationOf(address) >= generation)
      return false;
    return membership.statusOf(address) !== "live" || !knowsEntriesOf(address);
  }
}

function outweighs(own: readonly Voter[], others: readonly Voter[]): boolean {
  if (own.length !== others.length) return own.length > others.length;
  const youngest = [...own, ...others].sort(compareAges).at(-1);
  return youngest === undefined || own.includes(youngest);
}

/** Sorts the oldest voter first. Of voters that started together, the lowest address counts as the youngest. */
function compareAges(a: Voter, b: Voter): number {
  return a.generation - b.generation || (a.address > b.address ? -1 : 1);
}
