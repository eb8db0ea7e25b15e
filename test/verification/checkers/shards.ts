// Checks the guarantees of shards and singletons:
//
// - Each is open at only one member at a time, unless the two members did not list each other as live.
// - When a shard moves, all its state arrives at the new holder, or the loss is reported.
// - If the larger side of a split reopens a shard that is still open on the smaller side, the larger side's instance
//   wins the conflict after the split heals.

/** A process that may hold shards. */
export interface ShardMember {
  readonly address: string;
  /**
   * Whether this member may be unaware of the shards that `other` holds. That is the case if this member does not list
   * `other` as live, or has re-added `other` too recently to have received its claims.
   */
  overlooks(other: ShardMember): boolean;
  /**
   * Whether this member is separated from `other` by a split, and is on the larger side. That is assumed if this member
   * has declared `other` failed, and lists more live members than failed ones.
   */
  outnumbers(other: ShardMember): boolean;
}

/**
 * One instance of a shard's state, followed across members. It is created when the shard opens empty, and keeps its
 * identity each time the shard is handed over to another member.
 */
export interface Copy {
  readonly id: number;
  readonly name: string;
  /** The members that have held this copy, in order. The last is its current holder. */
  readonly keepers: ShardMember[];
  isOpen: boolean;
  /** The number of requests that this copy has served. */
  count: number;
  /**
   * The members that this copy's first holder did not know of when it opened the shard, although they had started
   * before that holder. One of them may have held the shard at that time.
   */
  readonly overlooked: readonly ShardMember[];
  /** Other copies of the same shard that have existed at the same time as this copy. */
  readonly rivals: Set<Copy>;
  /**
   * If this copy was opened on the larger side of a split, the copy of the same shard that was still open on the
   * smaller side.
   */
  replaces?: Copy;
}

/**
 * Records every open, close and request of the shards and singletons in one simulation, and checks their guarantees.
 * Shards and singletons are identified by name.
 */
export class ShardAccount {
  readonly #violate: (message: string, address: string) => void;
  readonly #all: Copy[] = [];
  /** The copies that are open, or being handed over to their next holder. */
  readonly #live = new Set<Copy>();
  /** The running members, in the order in which they started. */
  #running: ShardMember[] = [];
  readonly #served = new Set<number>();
  /**
   * The hand-overs in which a shard's state did not reach the next holder. Maps the member that closed the shard, which
   * must report the loss, to the violation message to use if it never does.
   */
  readonly #losses = new Map<ShardMember, string>();
  readonly #reporters = new Set<ShardMember>();

  constructor(violate: (message: string, address: string) => void) {
    this.#violate = violate;
  }

  onStart(member: ShardMember): void {
    this.#running.push(member);
  }

  onOpen(name: string, member: ShardMember, handedOver?: Pick<Copy, "id" | "count">): Copy {
    const { address } = member;
    const copy = this.#all[handedOver?.id ?? -1] ?? this.#newCopy(name, member);
    if (copy.isOpen) this.#violate(`${name} was handed to ${address} while it was open`, address);
    if (handedOver !== undefined && handedOver.count !== copy.count) {
      const share = `${handedOver.count} of ${copy.count} requests`;
      this.#violate(`${name} opened at ${address} with ${share}`, address);
    }
    copy.keepers.push(member);
    copy.isOpen = true;
    for (const other of this.#live)
      if (other.name === name && other !== copy) this.#checkBeside(copy, other);
    this.#live.add(copy);
    return copy;
  }

  onConflict(copy: Copy): void {
    const { name, rivals, replaces } = copy;
    const { address } = keeperOf(copy);
    if (rivals.size === 0)
      this.#violate(`${name} closed at ${address} for a conflict that there was not`, address);
    else if (rivals.size === 1 && replaces?.isOpen === true)
      this.#violate(`${name} closed at ${address} in favour of a stale copy`, address);
  }

  onClosed(copy: Copy, isHandedOver: boolean): void {
    copy.isOpen = false;
    if (!isHandedOver) this.#live.delete(copy);
  }

  onServed(copy: Copy, request: number): void {
    const { address } = keeperOf(copy);
    const subject = `request ${request} to ${copy.name}`;
    if (!copy.isOpen) this.#violate(`${subject} ran at ${address} after its close`, address);
    if (this.#served.has(request)) this.#violate(`${subject} ran twice`, address);
    this.#served.add(request);
    copy.count += 1;
  }

  onLossReported(member: ShardMember): void {
    this.#reporters.add(member);
  }

  checkLosses(): void {
    for (const [member, message] of this.#losses)
      if (!this.#reporters.has(member)) this.#violate(message, member.address);
  }

  onEnd(member: ShardMember): void {
    this.#losses.delete(member);
    this.#running = this.#running.filter((other) => other !== member);
    // The member has ended, so treat its shard copies as lost. That includes copies that it had closed for a hand-over,
    // because their state may not have been sent completely.
    for (const copy of this.#live) if (keeperOf(copy) === member) this.onClosed(copy, false);
  }

  /** The members at which the named shard or singleton is open. */
  holdersOf(name: string): readonly ShardMember[] {
    return [...this.#live].filter((copy) => copy.name === name && copy.isOpen).map(keeperOf);
  }

  #newCopy(name: string, member: ShardMember): Copy {
    const earlier = this.#running.slice(0, this.#running.indexOf(member));
    const copy: Copy = {
      id: this.#all.length,
      name,
      keepers: [],
      isOpen: false,
      count: 0,
      overlooked: earlier.filter((other) => member.overlooks(other)),
      rivals: new Set(),
    };
    this.#all.push(copy);
    return copy;
  }

  #checkBeside(copy: Copy, other: Copy): void {
    const [member, keeper] = [keeperOf(copy), keeperOf(other)];
    const isApart = copy.keepers.some((one) =>
      other.keepers.some((two) => one !== two && (one.overlooks(two) || two.overlooks(one))),
    );
    const subject = `${copy.name} opened at ${member.address}`;
    const wasOverlooked = copy.keepers.some((one) => other.overlooked.includes(one));
    if (isApart || wasOverlooked || copy.rivals.size > 0 || other.rivals.size > 0) {
      copy.rivals.add(other);
      other.rivals.add(copy);
    } else if (other.isOpen)
      this.#violate(`${subject} while it was open at ${keeper.address}`, member.address);
    else if (other.count > 0)
      this.#losses.set(keeper, `${subject} empty: it lost its state without a report`);
    if (!other.isOpen) this.#live.delete(other);
    else if (copy.keepers.length === 1 && member.outnumbers(keeper)) copy.replaces = other;
  }
}

function keeperOf({ keepers }: Copy): ShardMember {
  return keepers.at(-1) as ShardMember;
}
