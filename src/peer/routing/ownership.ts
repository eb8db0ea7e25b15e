// Who owns a key, among the members that take work.

import { GossipError } from "../../core/base/errors.js";
import type { Member } from "../../core/membership/member.js";
import { MAX_EPOCH_LENGTH, type RequestOwnership } from "../../core/messages/message.js";
import { keyHashOf, OwnerSet } from "../../core/ownership/owner-set.js";
import { withoutDegraded } from "../../core/routing/degraded-members.js";
import { type MemberFilter, memberPredicateOf } from "../members/member-filter.js";
import type { MemberMap } from "../members/member-list.js";
import type { RequestOptions } from "../messages/requests.js";
import type { OwnershipFigures } from "../monitoring/stats.js";

/** Whom {@link Peer.owners} may name. */
export interface OwnersOptions {
  /** How many. Default 1; fewer where there are no more. */
  readonly count?: number | undefined;
  /** Among which members. Default: all that are ready and serve. */
  readonly where?: MemberFilter | undefined;
  /** A metadata key. Members with different values of it come first, as for copies in several zones. */
  readonly spread?: string | undefined;
}

/** A key whose owner changed. */
export interface KeyMove {
  readonly key: string;
  /** The address of the previous owner; undefined if there was none. */
  readonly from: string | undefined;
  /** The address of the new owner; undefined if there is none. */
  readonly to: string | undefined;
}

/** Sets of owners that are remembered for one list of members, by their filter. */
const MAX_SETS = 16;

const MAX_WEIGHT = 1_000_000;
const NOBODY = new OwnerSet([]);

/** What ownership works on. */
export interface OwnershipContext {
  members(): MemberMap;
  /** Whether a member takes requests at all: those of the seed dialect do not. */
  isCapable(address: string): boolean;
  /** Whether this peer is to agree with the others first: until then it names no owner. */
  isJoining(): boolean;
  /** Nobody owns anything while fewer than that could. */
  readonly minMembers: number;
}

/** The owners of keys, as one peer sees them. */
export class Ownership {
  readonly figures: OwnershipFigures = { epochChanges: 0, keysMoved: 0, ownerRefusals: 0 };
  readonly #context: OwnershipContext;
  /** By their filter, where that is text: what a function picks may be others each time. */
  readonly #sets = new Map<string | undefined, OwnerSet>();
  #members: MemberMap | undefined;
  #lastEpoch: string | undefined;

  constructor(context: OwnershipContext) {
    this.#context = context;
  }

  /** Something became of a member: only then is looked anew who there is. */
  onChanged(): void {
    this.#members = undefined;
    this.#sets.clear();
  }

  /** A hash of who may own keys. */
  get epoch(): string {
    return this.#setOf(undefined).epoch;
  }

  owner(key: string): Member | undefined {
    const address = this.#setOf(undefined).ownerOf(keyHashIn(key));
    return address === undefined ? undefined : this.#members?.get(address);
  }

  owners(key: string, { count = 1, where, spread }: OwnersOptions): readonly Member[] {
    if (!Number.isInteger(count) || count < 1) {
      throw new GossipError("INVALID_OPTION", `count is ${count}: give a whole number from 1 on`);
    }
    const set = this.#setOf(where);
    const members = this.#members ?? new Map<string, Member>();
    const ranked = set.ranked(keyHashIn(key)).flatMap((address) => members.get(address) ?? []);
    return (spread === undefined ? ranked : apart(ranked, spread)).slice(0, count);
  }

  /**
   * What a request for the owner of a key says of it; nothing without a key.
   *
   * @throws GossipError INVALID_OPTION.
   */
  claimed({ key, epoch }: Pick<RequestOptions, "key" | "epoch">): RequestOwnership | undefined {
    const isEpoch = typeof epoch === "string" && epoch !== "" && epoch.length <= MAX_EPOCH_LENGTH;
    if (epoch !== undefined && !isEpoch) {
      throw new GossipError("INVALID_OPTION", "epoch has to be one that peer.epoch gave");
    }
    if (epoch !== undefined && key === undefined) {
      throw new GossipError("INVALID_OPTION", "epoch says nothing without the key: give both");
    }
    // The present epoch takes a look at all members: only a request with a key needs it.
    return key === undefined ? undefined : { epoch: epoch ?? this.epoch, keyHash: keyHashIn(key) };
  }

  /** Why that member refuses a request; undefined where it owns the key, and the asker sees the same owners. */
  refusalOf(address: string, { epoch, keyHash }: RequestOwnership): string | undefined {
    const set = this.#setOf(undefined);
    if (set.epoch === epoch && set.ownerOf(keyHash) === address) return undefined;
    this.figures.ownerRefusals += 1;
    return `it does not own that key, as it sees the members now (its epoch is ${set.epoch})`;
  }

  /** The owner of each of these keys. */
  ownersOf(keys: readonly string[]): ReadonlyMap<string, string> {
    const set = this.#setOf(undefined);
    const owners = new Map<string, string>();
    for (const key of keys) {
      const owner = set.ownerOf(keyHashIn(key));
      if (owner !== undefined) owners.set(key, owner);
    }
    return owners;
  }

  #setOf(where: MemberFilter | undefined): OwnerSet {
    if (this.#context.isJoining()) return NOBODY;
    this.#members ??= this.#context.members();
    const members = this.#members;
    if (typeof where === "function") return this.#madeSet(members, where);
    const known = this.#sets.get(where);
    if (known !== undefined) return known;
    const set = this.#madeSet(members, where);
    if (this.#sets.size === MAX_SETS) this.#sets.clear();
    this.#sets.set(where, set);
    if (where === undefined) this.#onEpoch(set.epoch);
    return set;
  }

  #onEpoch(epoch: string): void {
    if (epoch !== (this.#lastEpoch ?? epoch)) this.figures.epochChanges += 1;
    this.#lastEpoch = epoch;
  }

  #madeSet(members: MemberMap, where: MemberFilter | undefined): OwnerSet {
    const isPicked = memberPredicateOf(where);
    const working = [...members.values()].filter(
      (member) => isTakingWork(member) && this.#context.isCapable(member.address),
    );
    if (working.length < this.#context.minMembers) return NOBODY;
    const picked = withoutDegraded(working.filter(isPicked));
    return new OwnerSet(
      picked.map((member) => ({ address: member.address, weight: weightOf(member) })),
    );
  }
}

/** Whether that member says that it takes work, whatever its callers say. */
export function isTakingWork({ phase, health }: Member): boolean {
  return phase === "ready" && health !== "not-serving";
}

/**
 * What of a key decides who owns it.
 *
 * @throws GossipError INVALID_OPTION for what is no text.
 */
function keyHashIn(key: string): number {
  if (typeof key === "string") return keyHashOf(key);
  throw new GossipError("INVALID_OPTION", "a key has to be a string");
}

/** By its metadata `weight`: 1 where that is no number, or below 0; and no further from 1 than a million times. */
function weightOf({ info }: Member): number {
  const weight = info.metadata?.["weight"];
  const number = typeof weight === "string" && weight.trim() !== "" ? Number(weight) : Number.NaN;
  if (number === 0) return 0;
  return number > 0 && number < Number.POSITIVE_INFINITY
    ? Math.min(MAX_WEIGHT, Math.max(1 / MAX_WEIGHT, number))
    : 1;
}

/** Those whose value is a new one come first. */
function apart(members: readonly Member[], key: string): readonly Member[] {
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
