// Feeds the rule for splits (`SplitSide`) with the registry's voters and the results of port probes, for each group
// that this peer holds or calls.

import { encodeFields, fieldsIn } from "../base/core/json-fields.js";
import { thrownCode } from "../base/core/thrown.js";
import type { Service, ServiceFacts } from "../mesh/core/service.js";
import type { FeatureContext } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { CANDIDATES_TABLE, type GroupId } from "./core/shard-entries.js";
import { SplitSide, type Voter, type WhenSplit } from "./core/split-side.js";
import { CrashedMembers } from "./crashed-members.js";
import { groupText } from "./shard-faults.js";

/**
 * The registry table in which an outnumbered member lists a group's silent voters. A member that joins the smaller side
 * later could not know them otherwise.
 */
const OUTNUMBERED_TABLE = "split-silent";
const VOTERS_TABLE = "split-voters";
const MAX_LISTED = 100;
const REVIEW_MS = 500;
/** The interval between probes of a silent voter's port, which may close when a paused process is killed. */
const PROBE_AGAIN_MS = 5_000;

export interface SplitsContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly whenSplit: WhenSplit;
  /** Whether this peer hears from no member, although it still lists some. */
  isUnanswered(): boolean;
}

interface Watch {
  readonly group: GroupId;
  readonly side: SplitSide;
  readonly listeners: Set<() => void>;
  readonly stopObserving: (() => void)[];
  isListed: boolean;
}

/** Knows, for each group, whether this peer is on the larger side of a split. */
export class Splits implements Service {
  readonly timesOutAlone = true;
  readonly crashes: CrashedMembers;
  /** The stores and shard sets that the application calls. Only these affect readiness; singletons and jobs do not. */
  readonly called = new Set<GroupId>();
  readonly #context: SplitsContext;
  readonly #watches = new Map<GroupId, Watch>();
  #reviewAtMs = Infinity;
  #probeAtMs = 0;
  #isUnanswered = false;

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => this.crashes.onLinkReady(link.address),
    "member-dead": ({ address }, now) => this.crashes.onDead(address, now),
  };

  constructor(context: SplitsContext) {
    this.#context = context;
    this.crashes = new CrashedMembers(context);
    this.crashes.listeners.add((address, now) => {
      for (const { side } of this.#watches.values()) side.onCrashed(address);
      this.#reviewAll(now);
    });
    context.mesh.add(this);
  }

  /** One warning for each group that a split has stopped at this peer. */
  get warnings(): string[] {
    return [...this.#watches.keys()].flatMap((group) => this.faultOf(group) ?? []);
  }

  /** Why the application's calls fail at this peer, if a split is the cause. */
  get whyUnready(): string | undefined {
    return [...this.called].flatMap((group) => this.faultOf(group) ?? [])[0];
  }

  faultOf(group: GroupId): string | undefined {
    const fault = this.#watches.get(group)?.side.fault;
    return fault && `${groupText(group)} has stopped here, because ${fault}`;
  }

  /** Returns this peer's side for a group. Its voters are the members that have the registry entry `key` in `table`. */
  sideOf(group: GroupId, table = CANDIDATES_TABLE, key: string = group): SplitSide {
    return (this.#watches.get(group) ?? this.#watch(group, table, key)).side;
  }

  /**
   * Calls `listener` when the group's verdict has changed, and periodically while a voter is silent. Returns a function
   * that unsubscribes it. The group is no longer watched once its last listener has gone.
   */
  observe(group: GroupId, listener: () => void): () => void {
    const watch = this.#watches.get(group) ?? this.#watch(group, CANDIDATES_TABLE, group);
    watch.listeners.add(listener);
    return () => {
      if (!watch.listeners.delete(listener) || watch.listeners.size > 0) return;
      for (const stop of watch.stopObserving) stop();
      this.#watches.delete(group);
      if (watch.isListed) this.#context.registry.delete(OUTNUMBERED_TABLE, group);
    };
  }

  /** Makes this peer a voter of a group that has no shards, such as the scheduled jobs. */
  vote(group: GroupId): SplitSide {
    this.#context.registry.set(VOTERS_TABLE, group, new Uint8Array());
    return this.sideOf(group, VOTERS_TABLE);
  }

  /** Called when the membership layer has changed its state. */
  checkAnswered(): void {
    if (this.#context.isUnanswered() === this.#isUnanswered) return;
    this.#isUnanswered = !this.#isUnanswered;
    this.#context.mesh.run((now) => this.#reviewAll(now));
  }

  #reviewAll(now: number): void {
    for (const watch of this.#watches.values()) this.#review(watch, now);
  }

  nextAtMs(): number {
    return this.#reviewAtMs;
  }

  onTimeout(now: number): void {
    if (now < this.#reviewAtMs) return;
    this.#reviewAtMs = Infinity;
    const isProbeDue = now >= this.#probeAtMs;
    if (isProbeDue) this.#probeAtMs = now + PROBE_AGAIN_MS;
    for (const watch of this.#watches.values()) {
      const { side } = watch;
      if (!side.isUnsettled) continue;
      if (isProbeDue && !side.goesOn) this.#probe(side, side.silent, now);
      this.#review(watch, now, true);
      this.#list(watch, now);
    }
  }

  #watch(group: GroupId, table: string, key: string): Watch {
    const { mesh, environment, whenSplit } = this.#context;
    const isUnanswered = (): boolean => this.#isUnanswered;
    const { membership, blocked } = mesh.context;
    const registry = this.#context.registry.core;
    const knowsEntriesOf = (address: string): boolean => registry.hasCopyOf(address);
    const side = new SplitSide({ membership, blocked, whenSplit, isUnanswered, knowsEntriesOf });
    const watch: Watch = { group, side, listeners: new Set(), stopObserving: [], isListed: false };
    this.#watches.set(group, watch);
    const onVoter = (changed: string, owner: string, value: unknown, now: number): void => {
      if (changed !== key) return;
      if (value !== undefined) side.onVoter(owner, now);
      else if (!this.#mayRunUnseen(owner, now)) side.onDeparted(owner);
      else side.onFailed(owner, now);
      this.#review(watch, now);
    };
    const onList = (changed: string, owner: string, _value: unknown, now: number): void => {
      const text = changed === group && registry.ownersOf(OUTNUMBERED_TABLE, group).get(owner);
      const voters = text ? votersIn(text).filter(({ address }) => !side.isSilent(address)) : [];
      for (const voter of voters) side.onReported(voter, now);
      this.#probe(side, voters, now);
      this.#review(watch, now);
    };
    watch.stopObserving.push(
      registry.observe(table, onVoter, key),
      registry.observe(OUTNUMBERED_TABLE, onList, group),
    );
    for (const address of registry.ownersOf(table, key).keys())
      side.onVoter(address, environment.now());
    for (const owner of [...registry.ownersOf(OUTNUMBERED_TABLE, group).keys()])
      onList(group, owner, undefined, environment.now());
    this.#review(watch, environment.now());
    return watch;
  }

  /** A peer that has had no contact for a day discards its member list, and its former members become unknown. */
  #mayRunUnseen(address: string, now: number): boolean {
    const status = this.#context.mesh.context.membership.statusOf(address);
    return (status === "failed" || status === "unknown") && !this.crashes.check(address, now);
  }

  #probe(side: SplitSide, voters: readonly Voter[], now: number): void {
    for (const { address } of voters)
      if (side.isSilent(address) && this.crashes.check(address, now)) side.onCrashed(address);
  }

  #review({ group, side, listeners }: Watch, now: number, isPeriodic = false): void {
    const { logger } = this.#context;
    const { verdict, fault } = side;
    side.review(now);
    if (side.isUnsettled) this.#reviewAtMs = Math.min(this.#reviewAtMs, now + REVIEW_MS);
    if (side.verdict === verdict && !isPeriodic) return;
    const warning = this.faultOf(group);
    if (warning !== undefined && fault === undefined) logger.warn({}, warning);
    this.#context.mesh.context.updateAll();
    for (const listener of listeners) listener();
  }

  #list(watch: Watch, now: number): void {
    const { group, side } = watch;
    const registry = this.#context.registry.core;
    const isListed = side.verdict === "outnumbered";
    if (watch.isListed && !isListed) registry.delete(OUTNUMBERED_TABLE, group, now);
    watch.isListed = isListed;
    if (!isListed) return;
    const voters = side.silent.slice(0, MAX_LISTED).map((each) => [each.address, each.generation]);
    try {
      registry.set(OUTNUMBERED_TABLE, group, encodeFields(voters), now);
    } catch (error) {
      if (thrownCode(error) !== "REGISTRY_FULL") throw error;
    }
  }
}

function votersIn(text: string): Voter[] {
  return fieldsIn(text)
    .slice(0, MAX_LISTED)
    .flatMap((field) => {
      const [address, generation] = Array.isArray(field) ? field : [];
      const isVoter = typeof address === "string" && typeof generation === "number";
      return isVoter ? { address, generation } : [];
    });
}
