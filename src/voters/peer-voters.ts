// Runs the voting of all groups at one peer. It carries the ballots through the registry, and connects each group to the
// crash witness, the arbiter and the data directory.

import { bytesOfText, textOfBytes } from "../base/core/byte-text.js";
import { thrownCode } from "../base/core/thrown.js";
import { Waits } from "../base/time/waits.js";
import type { Lease } from "../leases/lease.js";
import type { Service, ServiceFacts } from "../mesh/core/service.js";
import type { Feature, FeatureContext, FeatureFacts, LeaveSteps } from "../mesh/feature.js";
import type { Registry } from "../registry/core/registry.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { Arbiter, arbiterWarning } from "./arbiter.js";
import { bindingLists } from "./core/agreement.js";
import type { Application, GroupContext } from "./core/group-context.js";
import type { Side } from "./core/side.js";
import { VoterGroup } from "./core/voter-group.js";
import { isStandIn, membersOf, nameOf, type VoterList } from "./core/voter-list.js";
import { CrashWitness } from "./crash-witness.js";
import { OlderHolders } from "./older-holders.js";
import { VoterFile, type VoterFolder } from "./voter-file.js";

/** The registry table of the ballots. The key is the group's id. */
const BALLOTS_TABLE = "ballots";
const DECISION_MS = 10_000;
/** Bounds the memory that other members can use at this peer. */
const MAX_GROUPS = 65_536;

/** What the voters need from the peer's options and membership. */
export interface VoterFacts
  extends Pick<GroupContext, "whenSplit" | "seeds" | "memberCount" | "takesWork" | "isUnanswered"> {
  readonly arbiter: Lease | undefined;
  /** Stops listing a member that the arbiter has dropped, without waiting for the failure detector. */
  unlist(address: string): void;
  onSeedsForgotten(): void;
}

interface VotersContext extends FeatureContext, VoterFacts {
  readonly registry: PeerRegistry;
  readonly storeFolder: VoterFolder | undefined;
  readonly isDev: boolean;
  readonly stallMs: number;
  /** How messages name a group. */
  subjectOf(group: string): string;
}

/** One group at this peer. */
interface Watch {
  readonly voters: VoterGroup;
  readonly listeners: Set<() => void>;
  /** Whether a feature of this peer has the group's `Side`. */
  isUsed: boolean;
  isSaved: boolean;
  isAsking: boolean;
  /** What the listeners last saw. */
  summary: string;
}

/** Knows, for each group, whether this peer is on the side that goes on. */
export class PeerVoters implements Feature, Service {
  readonly timesOutAlone = true;
  readonly crashes: CrashWitness;
  readonly arbiter: Arbiter | undefined;
  /** The stores and shard sets that the application calls. Only these affect readiness; singletons and jobs do not. */
  readonly called = new Set<string>();
  readonly #context: VotersContext;
  readonly #file: VoterFile | undefined;
  readonly #older: OlderHolders;
  readonly #watches = new Map<string, Watch>();
  readonly #due = new Set<string>();
  readonly #stopped = new AbortController();
  readonly #waits: Waits;
  #reviewAtMs = Infinity;
  #isUnanswered = false;

  readonly leave: LeaveSteps = {
    depart: (onDone) => {
      this.#context.mesh.run((now) => this.#resignAll(now));
      onDone();
    },
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => this.crashes.onLinkReady(link.address),
    "link-over": ({ link: { address }, breakage }, now) => {
      if (breakage === undefined || this.#watches.size === 0) return;
      const knowsLists = this.#groupsOf(address).every((each) => each.knowsBallotOf(address));
      this.crashes.onLinkBroken(address, breakage, knowsLists, now);
    },
    "member-dead": ({ address, status }, now) => {
      const groups = this.#groupsOf(address);
      if (status === "failed" && groups.some(({ ballot }) => ballot.applies))
        this.crashes.onFailed(address, now);
      if (groups.length > 0) this.onChanged();
    },
    "member-blocked": () => this.onChanged(),
  };

  /**
   * Calls `build` at the first ballot of any member, because every member passes ballots on. With a data directory or an
   * arbiter, calls it at once: the saved lists are read during the start, and `gossip doctor` tests the arbiter.
   */
  static expect({ registry, storeFolder, arbiter }: VotersContext, build: () => PeerVoters): void {
    registry.core.expect([BALLOTS_TABLE], build);
    if (storeFolder !== undefined || arbiter !== undefined) build();
  }

  constructor(context: VotersContext) {
    const { arbiter, storeFolder, isDev, registry, mesh, join } = context;
    this.#context = context;
    this.#waits = new Waits(context.environment);
    this.#file = storeFolder && !isDev ? new VoterFile(storeFolder) : undefined;
    this.arbiter =
      arbiter && new Arbiter(arbiter, context, this.#stopped.signal, () => this.onChanged());
    this.crashes = new CrashWitness(context, context.stallMs);
    this.crashes.listeners.add(() => this.onChanged());
    registry.core.observe(BALLOTS_TABLE, (group, owner, value) => {
      const isKept = this.#watches.has(group) || (value && this.#watches.size < MAX_GROUPS);
      if (owner === context.address || !isKept) return;
      this.#watchOf(group).voters.onEntry(owner, value && textOfBytes(value));
      this.#due.add(group);
    });
    this.#older = new OlderHolders(registry.core, mesh.context.membership, (group) => {
      if (this.#watches.has(group)) this.#due.add(group);
    });
    join.observe(() => this.onChanged());
    mesh.add(this);
    void this.#file?.load().then(() => {
      for (const [group, { voters }] of this.#watches) voters.remember(this.#file?.ballotOf(group));
      if (!this.#stopped.signal.aborted) this.onChanged();
    });
  }

  get warnings(): string[] {
    const fault = this.arbiter?.fault;
    return fault ? [arbiterWarning(fault)] : [];
  }

  /** Why groups have stopped at this peer. */
  get outages(): string[] {
    return [...this.#watches.keys()].flatMap((group) => this.faultOf(group) ?? []);
  }

  /** Why the application's calls fail at this peer, if a split is the cause. */
  get whyUnready(): string | undefined {
    return [...this.called].flatMap((group) => this.faultOf(group) ?? [])[0];
  }

  faultOf(group: string): string | undefined {
    const watch = this.#watches.get(group);
    const fault = watch?.isUsed ? watch.voters.side.fault : undefined;
    return fault && `${this.#context.subjectOf(group)} has stopped here, because ${fault}`;
  }

  /** The addresses of a group's voters. This peer need not use the group. */
  votersOf(group: string): string[] {
    return this.#watches.get(group)?.voters.side.voters ?? [];
  }

  sideOf(group: string): Side {
    const watch = this.#watchOf(group);
    watch.isUsed = true;
    return watch.voters.side;
  }

  /**
   * Confirms this member's registry entries, and calls back with the group's `Side` up to date. A member's failure can end
   * the confirmation before the voters have counted it, and the smaller side would then take itself for the larger.
   */
  confirm(group: string, ...[onDone, ...rest]: Parameters<Registry["confirm"]>): () => void {
    const { mesh, registry } = this.#context;
    let isCancelled = false;
    const finish = (now: number): void => {
      if (!isCancelled) onDone(now);
    };
    const onConfirmed = (now: number): void => {
      const isOutdated = this.#watches.get(group)?.voters.countsDeadMember;
      if (isOutdated) mesh.context.later(() => mesh.run(finish));
      else finish(now);
    };
    const cancel = registry.core.confirm(onConfirmed, ...rest);
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Whether this peer's side goes on. A peer that has joined waits a moment if that is undecided. */
  whenDecided(group: string): boolean | Promise<boolean> {
    const side = this.sideOf(group);
    const { join } = this.#context;
    if (side.verdict !== "unsure" || join.isLearning) return side.goesOn;
    const goesOn = (): boolean => side.goesOn;
    return this.#waits
      .until(() => side.verdict !== "unsure", { timeoutMs: DECISION_MS }, String)
      .then(goesOn, goesOn);
  }

  /** Calls `listener` when the group's `Side` has changed. Returns a function that ends this peer's use of the group. */
  observe(group: string, listener: () => void): () => void {
    const watch = this.#watchOf(group);
    watch.isUsed = true;
    watch.listeners.add(listener);
    return () => {
      watch.listeners.delete(listener);
      watch.isUsed = watch.listeners.size > 0 || this.called.has(group);
    };
  }

  /** Applies for a vote in the group. Returns a function that gives it up. */
  apply(group: string, application: Application): () => void {
    const watch = this.#watchOf(group);
    const { voters } = watch;
    const file = this.#file;
    let isWanted = true;
    const begin = (): void => {
      if (!isWanted || this.#stopped.signal.aborted) return;
      watch.isSaved = true;
      const saved = application.hasOwnFiles ? undefined : file?.ballotOf(group);
      voters.apply(application, file?.directory ?? 0, saved);
      this.onChanged(group);
    };
    watch.isUsed = true;
    void this.arbiter?.reach();
    if (file === undefined) begin();
    else void file.load().then(begin);
    return () => {
      isWanted = false;
      if (voters.application !== application || this.#stopped.signal.aborted) return;
      voters.resign(this.#context.environment.now());
      this.onChanged(group);
    };
  }

  /** Gives up the votes and the data of the awaited members at this address. Returns whether there are any. */
  forget(address: string): boolean {
    const now = this.#context.environment.now();
    let isAwaited = false;
    for (const [group, { voters }] of this.#watches) {
      if (!voters.forget(address, now)) continue;
      isAwaited = true;
      this.onChanged(group);
    }
    return isAwaited;
  }

  /** Gives up all voters of a group of which none is running, as after a restart from some of its disks. */
  forgetIfDeserted(group: string): void {
    this.#watches.get(group)?.voters.forgetIfDeserted(this.#context.environment.now());
    this.onChanged(group);
  }

  describe(): FeatureFacts {
    return { arbiter: this.arbiter?.id };
  }

  probe(): Promise<unknown> | undefined {
    return this.arbiter?.check();
  }

  onSeedOutcome(): void {
    this.onChanged();
  }

  onCoreChanged(): void {
    if (this.#watches.size === 0 || this.#context.isUnanswered() === this.#isUnanswered) return;
    this.#isUnanswered = !this.#isUnanswered;
    this.onChanged();
  }

  /** Schedules a review of one group, or of all. */
  onChanged(group?: string): void {
    if (this.#watches.size === 0) return;
    for (const each of group === undefined ? this.#watches.keys() : [group]) this.#due.add(each);
    this.#context.mesh.run(() => {}, this);
  }

  update(now: number): void {
    if (this.#watches.size > 0) this.crashes.update(now);
    if (this.#due.size === 0 && now < this.#reviewAtMs) return;
    for (const [group, { voters }] of this.#watches)
      if (now >= voters.nextAtMs) this.#due.add(group);
    for (const group of this.#due) {
      this.#due.delete(group);
      this.#review(group, now);
    }
    this.#reviewAtMs = Infinity;
    for (const { voters } of this.#watches.values())
      this.#reviewAtMs = Math.min(this.#reviewAtMs, voters.nextAtMs);
  }

  nextAtMs(): number {
    return this.#watches.size > 0 ? Math.min(this.#reviewAtMs, this.crashes.nextAtMs) : Infinity;
  }

  stop(): void {
    this.#stopped.abort();
    this.#waits.stop();
  }

  #watchOf(group: string): Watch {
    return this.#watches.getOrInsertComputed(group, () => ({
      voters: new VoterGroup(this.#contextOf(group), this.#file?.ballotOf(group)),
      listeners: new Set(),
      isUsed: false,
      isSaved: false,
      isAsking: false,
      summary: "",
    }));
  }

  #contextOf(group: string): GroupContext {
    const { mesh, registry, join, environment, whenSplit, seeds, memberCount } = this.#context;
    const { membership, blocked } = mesh.context;
    return {
      membership,
      blocked,
      whenSplit,
      seeds,
      memberCount,
      takesWork: this.#context.takesWork,
      arbiter: this.arbiter,
      crashes: this.crashes,
      olderHolders: () => this.#older.addressesIn(group),
      uniqueId: environment.uniqueId,
      hasJoined: () => join.hasJoined(),
      onSeedsForgotten: () => mesh.context.later(this.#context.onSeedsForgotten),
      isUnanswered: () => this.#isUnanswered,
      hasWorkingGroup: (silent) =>
        this.#watches.values().some(({ voters }) => voters.hasOutweighed(silent)),
      confirm: (onDone, now) => {
        const spares = registry.core.sparingAllWithout(BALLOTS_TABLE, "");
        const onConfirmed = (): void => {
          onDone();
          this.onChanged(group);
        };
        // The second round brings what a restarted member has read from its disk in answer to this member's ballot.
        const again = (): void =>
          mesh.context.later(() =>
            mesh.run((at) => registry.core.confirm(onConfirmed, at, spares)),
          );
        registry.core.confirm(again, now, spares);
      },
      ask: (proposal) => void this.#ask(group, proposal),
      publish: (text, now) => this.#publish(group, text, now),
    };
  }

  /** The groups whose lists name the member at this address. */
  #groupsOf(address: string): VoterGroup[] {
    return Array.from(this.#watches.values(), ({ voters }) => voters).filter(({ ballot }) =>
      membersOf(bindingLists(ballot)).some((voter) => voter.address === address),
    );
  }

  #review(group: string, now: number): void {
    const watch = this.#watches.get(group);
    if (watch === undefined) return;
    const { voters } = watch;
    const { side } = voters;
    const hadFault = side.fault !== undefined;
    voters.review(now);
    const { ballot } = voters;
    // After a rollback, older holders would be replaced without a later list, and a saved list would await them for ever.
    if (watch.isSaved && ballot.list?.signers.some(isStandIn) === false)
      this.#file?.save(group, ballot);
    if (!watch.isUsed && voters.isOver(now)) return void this.#watches.delete(group);
    const names = bindingLists(ballot).map(nameOf);
    const summary = JSON.stringify([side.verdict, side.silent, names, ballot.ends]);
    if (summary === watch.summary) return;
    watch.summary = summary;
    const fault = this.faultOf(group);
    if (fault !== undefined && !hadFault) this.#context.logger.warn({}, fault);
    this.#context.mesh.context.updateAll();
    for (const listener of watch.listeners) listener();
    this.#waits.checkSoon();
  }

  async #ask(group: string, { origin }: VoterList): Promise<void> {
    const watch = this.#watchOf(group);
    if (watch.isAsking || this.arbiter === undefined) return;
    watch.isAsking = true;
    // Leave the running update first, because the arbiter is the application's code.
    await Promise.resolve();
    const list = await this.arbiter.decide(group, origin, watch.voters);
    watch.isAsking = false;
    if (this.#stopped.signal.aborted) return;
    if (list !== undefined) this.#onDecided(group, watch.voters, list);
    this.onChanged(group);
  }

  /** An isolated peer declares no failure for a long time, but its shards cannot be taken over before that. */
  #onDecided(group: string, voters: VoterGroup, list: VoterList): void {
    const { logger, subjectOf, unlist } = this.#context;
    const before = voters.side.voters;
    const staying = list.signers.map(({ address }) => address);
    voters.onStored(list);
    if (!list.signers.some(({ id }) => id === voters.ballot.voter.id)) return;
    const dropped = before.filter((address) => !staying.includes(address));
    logger.info({ dropped }, `${subjectOf(group)} goes on by the arbiter's decision`);
    if (this.#isUnanswered) for (const address of dropped) unlist(address);
  }

  #publish(group: string, text: string | undefined, now: number): void {
    const { registry, logger, subjectOf } = this.#context;
    if (text === undefined) return registry.core.delete(BALLOTS_TABLE, group, now);
    try {
      registry.core.set(BALLOTS_TABLE, group, bytesOfText(text), now);
    } catch (error) {
      if (thrownCode(error) !== "REGISTRY_FULL") throw error;
      const message = `${subjectOf(group)}: this member cannot vote, because its registry is full. Close some subscriptions or presence entries`;
      logger.warn({}, message, BALLOTS_TABLE);
    }
  }

  /** The resignations must precede the leave on each link, so they do not wait for the registry's next batch. */
  #resignAll(now: number): void {
    for (const [group, { voters }] of this.#watches) {
      if (!voters.ballot.applies) continue;
      voters.resign(now);
      this.#review(group, now);
    }
    this.#context.registry.core.sendNow();
  }
}
