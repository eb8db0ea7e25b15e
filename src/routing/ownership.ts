// Finds the owners of keys in this peer's member list.

import { GossipError } from "../base/core/errors.js";
import { optionText, typeText } from "../base/input/wrong-input.js";
import type { Member } from "../membership/core/table/member.js";
import { type MemberFilter, memberPredicateOf } from "../membership/member-filter.js";
import type { MemberMap } from "../membership/member-map.js";
import { MAX_EPOCH_LENGTH, type RequestOwnership } from "../requests/core/message.js";
import type { RequestOptions } from "../requests/requests.js";
import { hasMinMembers, ownerCandidates } from "./core/owner-candidates.js";
import { keyHashOf, OwnerSet } from "./core/owner-set.js";

/** Options of {@link Peer.owner} and {@link Peer.isOwner}. */
export interface OwnerOptions {
  /** Selects the members among which the keys are distributed. Default: all that are ready and serving. */
  readonly where?: MemberFilter | undefined;
}

/** Options of {@link Peer.owners}. */
export interface OwnersOptions extends OwnerOptions {
  /** The number of owners to return. Default 1. Fewer are returned if there are not enough eligible members. */
  readonly count?: number | undefined;
  /**
   * A metadata key, such as `zone`. Members with distinct values for it are chosen first, for example to place copies
   * in several zones. Default none.
   */
  readonly spread?: string | undefined;
}

/** A key whose owner changed. */
export interface KeyMove {
  /** The watched key. */
  readonly key: string;
  /** The address of the previous owner; undefined if there was none. */
  readonly from: string | undefined;
  /** The address of the new owner; undefined if there is none. */
  readonly to: string | undefined;
}

/** The ownership counters of {@link Peer.stats}. */
export interface OwnershipFigures {
  /**
   * The number of changes of the set of key owners ({@link Peer.epoch}). Several changes between two owner look-ups
   * count as one.
   */
  epochChanges: number;
  /** The number of keys that {@link Peer.moves} reported as having moved away from their owner. */
  keysMoved: number;
  /** The number of requests that this peer refused with NOT_OWNER. */
  ownerRefusals: number;
}

/**
 * The maximum number of `where` filters for which the set of key owners is cached. The cache is cleared when the member
 * list changes.
 */
const MAX_SETS = 64;

const NOBODY = new OwnerSet([]);

export interface OwnershipContext {
  members(): MemberMap;
  /** Returns false for legacy peers, which cannot own keys. */
  mayOwn(address: string): boolean;
  /** Whether this peer's member list may be incomplete. While it is, no key has an owner. */
  isJoining(): boolean;
  readonly minMembers: number;
}

/** Computes the owners of keys from this peer's member list. */
export class Ownership {
  readonly figures: OwnershipFigures = { epochChanges: 0, keysMoved: 0, ownerRefusals: 0 };
  readonly #context: OwnershipContext;
  /**
   * The cached owner sets, by text filter. Sets for function filters are not cached, because a function may select
   * different members each time.
   */
  readonly #sets = new Map<string | undefined, OwnerSet>();
  #members: MemberMap | undefined;
  #lastEpoch: string | undefined;

  constructor(context: OwnershipContext) {
    this.#context = context;
  }

  /** Invalidates the caches. Call it when a member has changed. */
  onChanged(): void {
    this.#members = undefined;
    this.#sets.clear();
  }

  /** A hash of the members that own keys. */
  get epoch(): string {
    return this.setOf(undefined).epoch;
  }

  get hasMinMembers(): boolean {
    const { minMembers } = this.#context;
    return minMembers === 1 || hasMinMembers(this.#capable(), minMembers);
  }

  hasMinMembersWithout(addresses: ReadonlySet<string>): boolean {
    const { minMembers } = this.#context;
    const others = this.#capable().filter(({ address }) => !addresses.has(address));
    return minMembers === 1 || hasMinMembers(others, minMembers);
  }

  owner(key: string, where?: MemberFilter): Member | undefined {
    const address = this.setOf(where).ownerOf(keyHashIn(key));
    return address === undefined ? undefined : this.#members?.get(address);
  }

  owners(key: string, { count = 1, where, spread }: OwnersOptions): readonly Member[] {
    if (!Number.isInteger(count) || count < 1) {
      throw new GossipError(
        "INVALID_OPTION",
        `count is ${optionText(count)}: give a whole number of at least 1`,
      );
    }
    const set = this.setOf(where);
    const members = this.#members ?? new Map<string, Member>();
    const ranked = set.ranked(keyHashIn(key)).flatMap((address) => members.get(address) ?? []);
    return (spread === undefined ? ranked : spreadBy(ranked, spread)).slice(0, count);
  }

  /**
   * Builds the data that lets the receiver of a request check that it owns the request's key. Returns undefined if the
   * request has no key.
   *
   * @throws GossipError INVALID_OPTION
   */
  claimed(
    { key, epoch }: Pick<RequestOptions, "key" | "epoch">,
    where: string | undefined,
  ): RequestOwnership | undefined {
    const isEpoch = typeof epoch === "string" && epoch !== "" && epoch.length <= MAX_EPOCH_LENGTH;
    if (epoch !== undefined && !isEpoch) {
      throw new GossipError("INVALID_OPTION", "epoch must be a value of peer.epoch");
    }
    if (key === undefined) {
      if (epoch === undefined) return undefined;
      throw new GossipError("INVALID_OPTION", "epoch needs the option key: give both");
    }
    const isAnyEpoch = epoch === undefined;
    return { epoch: epoch ?? this.epoch, keyHash: keyHashIn(key), where, isAnyEpoch };
  }

  /**
   * Checks whether this peer may run a request for a key. The peer, whose address is `address`, must own the key. If
   * the request demands it, the peer must also have the same set of key owners as the sender. Returns the reason for
   * refusing the request, or undefined if it may run.
   */
  refusalOf(address: string, claim: RequestOwnership): string | undefined {
    const isEpochRight = claim.isAnyEpoch === true || claim.epoch === this.epoch;
    let reason = "the member does not own that key, by its present member list";
    try {
      if (this.setOf(claim.where).ownerOf(claim.keyHash) === address) {
        if (isEpochRight) return undefined;
        reason = "the owners have changed";
      }
    } catch {
      reason = "the member cannot parse the filter in where";
    }
    this.figures.ownerRefusals += 1;
    return `${reason} (its epoch is ${this.epoch})`;
  }

  /** Returns the current set of owners among the members that match `where`. */
  setOf(where: MemberFilter | undefined): OwnerSet {
    if (this.#context.isJoining()) return NOBODY;
    if (typeof where === "function") return this.#newSet(where);
    const known = this.#sets.get(where);
    if (known !== undefined) return known;
    const set = this.#newSet(where);
    if (this.#sets.size === MAX_SETS) this.#sets.clear();
    this.#sets.set(where, set);
    if (where === undefined) this.#onEpoch(set.epoch);
    return set;
  }

  #onEpoch(epoch: string): void {
    if (epoch !== (this.#lastEpoch ?? epoch)) this.figures.epochChanges += 1;
    this.#lastEpoch = epoch;
  }

  #newSet(where: MemberFilter | undefined): OwnerSet {
    const isPicked = memberPredicateOf(where);
    const members = this.#capable();
    const { minMembers } = this.#context;
    return new OwnerSet(ownerCandidates(members, { isPicked, minMembers }));
  }

  #capable(): readonly Member[] {
    this.#members ??= this.#context.members();
    return [...this.#members.values()].filter(({ address }) => this.#context.mayOwn(address));
  }
}

/**
 * Returns the `where` filter to send with a request. It can be sent only if it is text and the request has a `key`. Any
 * other filter is ignored with a warning.
 *
 * @throws GossipError INVALID_OPTION for malformed text.
 */
export function requestFilter(
  call: string,
  { key, where }: Pick<RequestOptions, "key" | "where">,
): string | undefined {
  if (where === undefined) return undefined;
  if (key !== undefined && typeof where === "string") {
    memberPredicateOf(where);
    return where;
  }
  const advice = 'give a key, and text such as "role=api", which the receiver can check';
  throw new GossipError("INVALID_OPTION", `${call} cannot apply the option where: ${advice}`);
}

/** Maps each key to the address of its owner in the set. */
export function ownersOf(keys: readonly string[], set: OwnerSet): ReadonlyMap<string, string> {
  const owners = new Map<string, string>();
  for (const key of keys) {
    const owner = set.ownerOf(keyHashIn(key));
    if (owner !== undefined) owners.set(key, owner);
  }
  return owners;
}

/**
 * Validates a key and returns its hash.
 *
 * @throws GossipError INVALID_OPTION unless the key is a string.
 */
export function keyHashIn(key: string): number {
  if (typeof key === "string") return keyHashOf(key);
  throw new GossipError("INVALID_OPTION", `a key must be a string, not ${typeText(key)}`);
}

/**
 * Reorders the members for diversity in the metadata key `key`. The first member with each distinct value moves to the
 * front, and the remaining members follow in their original order.
 */
function spreadBy(members: readonly Member[], key: string): readonly Member[] {
  const seen = new Set<unknown>();
  const [first, others]: [Member[], Member[]] = [[], []];
  for (const member of members) {
    const { metadata = {} } = member.info;
    const value = Object.hasOwn(metadata, key) ? metadata[key] : undefined;
    const isNew = value !== undefined && !seen.has(value);
    (isNew ? first : others).push(member);
    seen.add(value);
  }
  return [...first, ...others];
}
