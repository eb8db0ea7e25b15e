// The promise of shards and singletons: each is open at one member at a time, and a planned move keeps its state.
// It holds unless a running member was declared failed, or a member opened the shard without knowing its holder or
// a member that was running before it.

/** A process that may hold shards. */
export interface ShardMember {
  readonly address: string;
  lists(address: string): boolean;
}

interface ShardHistory {
  readonly holders: Set<ShardMember>;
  /** The members that began before its latest opener, and that the opener did not list. */
  overlooked?: readonly ShardMember[];
  /** The member that closed it last, while it may still have the state. */
  giver?: ShardMember | undefined;
  /** The number of requests that the current state has seen. */
  count: number;
  isExcused: boolean;
}

/** The opens, closes and requests of one run. Shards and singletons are named by text. */
export class ShardAccount {
  readonly #violate: (message: string, address: string) => void;
  readonly #shards = new Map<string, ShardHistory>();
  /** In the order in which they began. */
  #running: ShardMember[] = [];
  readonly #served = new Set<number>();
  /** State that did not arrive, by the member that closed the shard and has to report it. */
  readonly #losses = new Map<ShardMember, string>();
  readonly #reporters = new Set<ShardMember>();
  #isExcused = false;

  constructor(violate: (message: string, address: string) => void) {
    this.#violate = violate;
  }

  onStart(member: ShardMember): void {
    this.#running.push(member);
  }

  onRunningMemberFailed(): void {
    this.#isExcused = true;
  }

  /** `count` is the state that was handed over. */
  onOpen(name: string, member: ShardMember, count: number | undefined): void {
    const shard: ShardHistory = this.#shards.get(name) ?? {
      holders: new Set(),
      count: 0,
      isExcused: false,
    };
    this.#shards.set(name, shard);
    const others = [...shard.holders, ...(shard.giver === undefined ? [] : [shard.giver])];
    shard.isExcused ||= this.#isExcused || others.some((other) => !member.lists(other.address));
    const [holder] = shard.holders;
    shard.isExcused ||= holder !== undefined && shard.overlooked?.includes(member) === true;
    const earlier = this.#running.slice(0, Math.max(0, this.#running.indexOf(member)));
    shard.overlooked = earlier.filter((other) => !member.lists(other.address));
    const { address } = member;
    if (!shard.isExcused && holder !== undefined) {
      this.#violate(`${name} opened at ${address} while it was open at ${holder.address}`, address);
    } else if (!shard.isExcused && count !== undefined && count !== shard.count) {
      this.#violate(
        `${name} opened at ${address} with ${count} of ${shard.count} requests`,
        address,
      );
    }
    if (!shard.isExcused && count === undefined && shard.giver !== undefined && shard.count > 0)
      this.#losses.set(
        shard.giver,
        `${name} lost its state on the way to ${address}, without a report`,
      );
    shard.holders.add(member);
    shard.giver = undefined;
    shard.count = count ?? 0;
  }

  onClose(name: string, member: ShardMember, reason?: string): void {
    const shard = this.#shards.get(name);
    if (shard?.holders.delete(member) !== true) return;
    shard.giver = member;
    if (reason !== "conflict" || shard.isExcused || this.#isExcused) return;
    this.#violate(
      `${name} closed at ${member.address} for a conflict that there was not`,
      member.address,
    );
  }

  onServed(name: string, member: ShardMember, request: number): void {
    const { address } = member;
    const shard = this.#shards.get(name);
    if (shard?.holders.has(member) === true) shard.count += 1;
    else this.#violate(`request ${request} ran at ${address}, where ${name} is not open`, address);
    if (this.#served.has(request))
      this.#violate(`request ${request} to ${name} ran twice`, address);
    this.#served.add(request);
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
    for (const shard of this.#shards.values()) {
      shard.holders.delete(member);
      if (shard.giver === member) shard.giver = undefined;
    }
  }

  /** The members at which it is open. */
  holdersOf(name: string): readonly ShardMember[] {
    return [...(this.#shards.get(name)?.holders ?? [])];
  }
}
