// Runs the protocol by which this peer claims and releases the shards of one shard set or singleton. It connects that
// protocol to timers, to the application's callbacks and to the transfer of shard state.

import type { GossipError } from "../base/core/errors.js";
import { loggedText } from "../base/core/thrown.js";
import { pause } from "../base/time/timeouts.js";
import { Waits } from "../base/time/waits.js";
import type { FeatureContext } from "../mesh/feature.js";
import { StallWatch } from "../mesh/stall-watch.js";
import type { OnConfirmed } from "../registry/core/confirmations.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import { BulkAnswer } from "../requests/handlers.js";
import type { Requests } from "../requests/requests.js";
import type { Application } from "../voters/core/group-context.js";
import type { Side } from "../voters/core/side.js";
import type { PeerVoters } from "../voters/peer-voters.js";
import { type Placement, viewOf } from "./core/placement.js";
import { RunFailures } from "./core/run-failures.js";
import type { Standing } from "./core/shard-candidate.js";
import { ShardClaims } from "./core/shard-claims.js";
import type { ShardDirectory } from "./core/shard-directory.js";
import type { GroupId, Origin } from "./core/shard-entries.js";
import { CANDIDATES_TABLE } from "./core/shard-entries.js";
import type { CloseReason, Parcel } from "./core/shard-slot.js";
import { StepAside } from "./core/step-aside.js";
import type { CutShutdowns } from "./cut-shutdowns.js";
import type { FailedMembers } from "./failed-members.js";
import { applyForVote, warnOfWaitingStart } from "./group-vote.js";
import { fetchParcel, type PieceRequest, pieceOf } from "./hand-over.js";
import { OpenShards, type ShardLifecycle } from "./open-shards.js";
import { groupText, ShardFaults } from "./shard-faults.js";

const FETCH_RETRY_MS = 100;
/**
 * When a request waits for a shard that is not open anywhere, this much of its timeout, but at most half, is reserved
 * for opening the shard and running the request. A member may delay taking over the shard only for the rest of the
 * timeout.
 */
const OPENING_MS = 2_000;
/**
 * How long a member refuses new shards of a store after it lost its shards because its event loop was blocked. The
 * period grows each time this happens again.
 */
const QUIET_MS = 10_000;

/** The dependencies that all `ShardHost` objects of one peer share. */
export interface HostContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly directory: ShardDirectory;
  readonly cutShutdowns: CutShutdowns;
  readonly failed: FailedMembers;
  readonly voters: PeerVoters;
  readonly requests: Requests;
  /** A stall shorter than this cannot make other members declare this peer failed. */
  readonly stallMs: number;
  standing(): Standing;
}

/** The definition of one shard set or singleton: its id, its shard count and its callbacks. */
export interface HostedGroup<State> extends ShardLifecycle<State> {
  readonly group: GroupId;
  readonly count: number;
  /**
   * Whether the group of shards is used by another feature of the library, such as a store, and not by the application.
   * That feature then hands the shards over during a leave, and reports the open shards in its own statistics.
   */
  readonly isInternal?: boolean;
  readonly placement?: Placement;
  /** Whether an external lease keeps two sides of a split from running the group, so that neither needs to stop. */
  readonly hasLease?: boolean;
  /**
   * Overrides {@link ShardHost.confirm}, which waits until other members have received this member's claims on the
   * group's shards. The override decides which members to wait for.
   */
  readonly confirm?: (onDone: OnConfirmed, now: number) => () => void;
  /** What the group's voters need to know. With `opensAlone`, its shards open although this peer has not joined. */
  readonly application?: Application;
  /** Whether the group's shards must stay closed although this peer has joined. */
  readonly staysClosed?: () => boolean;
  /**
   * Called when the application registers another shard set or singleton with the same name, which replaces this
   * registration.
   */
  readonly onReplaced?: () => void;
  report(error: GossipError): void;
}

/** Holds this peer's part of one group of shards: claims shards, opens and closes them, and hands them over. */
export class ShardHost<State = unknown> {
  /** When {@link update} must next be called, if no input arrives before then. */
  nextAtMs = Number.POSITIVE_INFINITY;
  readonly isInternal: boolean;
  readonly faults: ShardFaults;
  readonly shards: OpenShards<State>;
  readonly #context: HostContext;
  readonly #group: GroupId;
  readonly #timeoutMs: number;
  readonly #claims: ShardClaims;
  readonly #waits: Waits;
  readonly #stopped = new AbortController();
  readonly #closes = { started: 0, ended: 0 };
  readonly #placement: Placement | undefined;
  readonly #opensAlone: (() => boolean) | undefined;
  readonly #staysClosed: (() => boolean) | undefined;
  /** This member's side of a split. Undefined for a singleton with a lease, which needs no majority. */
  readonly #side: Side | undefined;
  #goesOn = true;
  #stalledAtMs = Number.NEGATIVE_INFINITY;
  readonly #aside = new StepAside();
  readonly #runFailures = new RunFailures();
  /** Whether the shards may have state to hand over, that is, whether `close` may return bytes. */
  readonly #hasState: boolean;
  #countFault: string | undefined;
  #isStepDue = false;
  #isRetired = false;
  #checkedAtMs: number | undefined;
  readonly #stalls: StallWatch;
  #ending: Promise<void> | undefined;

  constructor(context: HostContext, hosted: HostedGroup<State>) {
    const { address, environment, directory, failed } = context;
    const { group, count, placement } = hosted;
    const registry = context.registry.core;
    this.isInternal = hosted.isInternal === true;
    this.#context = context;
    this.#stalls = new StallWatch(
      context.environment,
      context.mesh.context.membership,
      context.stallMs,
    );
    this.#group = group;
    this.#opensAlone = hosted.application?.opensAlone;
    this.#staysClosed = hosted.staysClosed;
    this.#placement = placement;
    this.#timeoutMs = hosted.timeoutMs;
    this.#hasState = hosted.close !== undefined && !group.startsWith("singleton/");
    this.#waits = new Waits(environment);
    this.faults = new ShardFaults(group, environment, hosted.report);
    this.shards = new OpenShards(hosted, environment, this.#stopped.signal, this.faults);
    this.#claims = new ShardClaims({
      address,
      group,
      count,
      directory: placement === undefined ? directory : viewOf(directory, placement, address),
      placement,
      timeoutMs: hosted.timeoutMs,
      isMerging: hosted.merge !== undefined,
      registry: {
        set: (...entry) => this.#announce(() => registry.set(...entry)),
        delete: (...entry) => registry.delete(...entry),
        confirm: hosted.confirm ?? ((onDone, now) => this.confirm(onDone, now)),
      },
      wake: () => this.wake(),
      open: (shard, state) => this.#later(() => this.#open(shard, state)),
      close: (shard, reason) => this.#later(() => this.#close(shard, reason)),
      merge: (shard, lost) => this.#later(() => this.#merge(shard, lost)),
      origin: (now, shard) => this.#originOf(shard, now),
      graceEndMs: (holder, now) => (this.#hasState ? failed.graceEndMs(holder, now) : now),
      fetch: (shard, from, claimId) => {
        const controller = new AbortController();
        this.#later(() => this.#fetch(from, { shard, claimId }, controller.signal));
        return () => controller.abort(FETCH_ENDED);
      },
      onStateLost: (shard, cause, holder) => {
        // Report the loss only for the application's own shards. A library feature that uses shards internally, such as
        // a store, moves its state and reports its losses itself.
        if (hosted.isInternal === true) return;
        const explained = context.cutShutdowns.explain(cause, [holder], environment.now());
        this.faults.add("STATE_LOST", `the state is lost, because ${explained}`, shard);
      },
      onCountMismatch: (other, otherCount) => {
        const what = `count is ${count} here and ${otherCount} at ${other}, so this member holds no shard: use one count, or a new name`;
        this.#countFault = what;
        this.faults.add("INVALID_OPTION", what);
      },
    });
    if (hosted.hasLease !== true) {
      this.#side = context.voters.sideOf(group);
      this.#goesOn = this.#side.goesOn;
      applyForVote(context, hosted, this.#stopped.signal, () => this.#onSideChanged());
    }
    this.wake();
  }

  /**
   * Calls `onDone` when all members relevant to the group have received this member's claims. Returns a function that
   * cancels the wait.
   */
  confirm(onDone: OnConfirmed, now: number, skips?: (address: string) => boolean): () => void {
    const { registry, voters, address: own } = this.#context;
    const placement = this.#placement;
    const spares = registry.core.sparingAllWithout(CANDIDATES_TABLE, this.#group);
    if (placement === undefined) return voters.confirm(this.#group, onDone, now, spares);
    // Skip an excluded holder's confirmation only if this side is the larger one without the excluded holders. They may
    // be on the other side of a split, and not yet declared failed.
    const isSpared = (address: string): boolean =>
      placement.excluded.has(address) &&
      this.#side?.prevailsWithout([...placement.excluded]) !== false;
    const ignores = (address: string): boolean =>
      !placement.excluded.has(own) && (isSpared(address) || skips?.(address) === true);
    return voters.confirm(this.#group, onDone, now, spares, ignores);
  }

  isOpen(shard: number): boolean {
    return this.#claims.isOpen(shard) && !this.#stopped.signal.aborted;
  }

  /**
   * A warning for the operator about this group of shards, including how to fix the problem. Undefined if there is no
   * problem.
   */
  get warning(): string | undefined {
    const fault = this.#claims.isOutvoted
      ? this.#countFault
      : (this.shards.warning ?? this.#runFailures.warning(this.#context.environment.now()));
    return fault && `${groupText(this.#group)}: ${fault}`;
  }

  /**
   * Whether the shard's handlers must wait. They wait after a stall, until this member has confirmed that it still
   * holds the shard, and also while a conflict over the shard is being resolved.
   */
  isPaused(shard: number, now = this.#context.environment.now()): boolean {
    return this.isStalled(now) || this.#claims.isPaused(shard);
  }

  /**
   * Whether this process has stalled, and has not yet confirmed with the other members that it still holds its shards.
   * The smaller side of a split counts as stalled too.
   */
  isStalled(now: number): boolean {
    if (now !== this.#checkedAtMs && this.#noteStall(now)) this.wake();
    this.#checkedAtMs = now;
    return !this.#goesOn || this.#claims.isStalled;
  }

  /**
   * Returns a promise that resolves when the shard is not paused any more, or undefined if a handler may start
   * immediately.
   */
  whenUnpaused(shard: number): Promise<void> | undefined {
    return this.isPaused(shard)
      ? this.#until(() => this.#goesOn && !this.#claims.isPaused(shard))
      : undefined;
  }

  /**
   * Stops taking shards, and hands over those that another member can take. The rest stay here. Resolves when the
   * hand-over is complete, or stops making progress.
   */
  retire(): Promise<void> {
    this.#isRetired = true;
    return this.handedOver();
  }

  /**
   * Called when a request is waiting for a shard that is not open at any member, to speed up opening the shard. The
   * request times out after `withinMs`.
   */
  onNeeded(shard: number, withinMs: number): void {
    const leftMs = Math.max(withinMs / 2, withinMs - OPENING_MS);
    this.shards.hurry(shard);
    this.#input((now) => this.#claims.onNeeded(shard, now + leftMs));
  }

  /**
   * Records that a singleton's function has failed. `wasLong` means that the function had been running for a long time.
   * Its earlier failures then stop counting towards moving the singleton to another member.
   */
  onRunFailed(cause: unknown, startedAtMs: number, wasLong: boolean): void {
    this.#runFailures.add(loggedText(cause), startedAtMs, this.#context.environment.now());
    if (wasLong) this.#aside.onSuccess(0);
    else this.#input((now) => this.#aside.onFailure(0, startedAtMs, now));
  }

  /** Announces to all members why a singleton's function is not running. Undefined clears the error. */
  setRunFault(fault: string | undefined): void {
    this.#input((now) => this.#claims.setRunFault(fault, now));
  }

  /** Temporarily lets another member take over this member's shards, if a healthy member can hold them. */
  stepAside(): void {
    this.#input((now) => this.#aside.begin(now));
  }

  reopen(): void {
    this.#input(() => this.#claims.reopen());
  }

  onChanged(shard: number | undefined): void {
    this.#claims.onChanged(shard);
    this.wake();
  }

  /** Schedules an update. Changes made before it runs are all handled by that one update. */
  wake(): void {
    this.#context.mesh.run(() => {
      this.#isStepDue = true;
    });
  }

  update(now: number): void {
    if (this.#isStepDue || this.#stalls.needsStep || now >= this.nextAtMs) this.#step(now);
  }

  /**
   * Answers the next holder's request for one chunk of a shard's state. Resolves with undefined to refuse the request.
   */
  async give(
    from: string,
    request: PieceRequest,
    signal: AbortSignal,
  ): Promise<BulkAnswer | undefined> {
    const { shard, claimId, offset, maxBytes } = request;
    const to = { address: from, id: claimId };
    let answer: BulkAnswer | undefined;
    const isAnswered = (): boolean => {
      const offer = this.#claims.offer(shard, to, this.#context.environment.now());
      if (typeof offer === "string") return offer === "refused";
      const piece = pieceOf(offer, offset, maxBytes);
      if (piece.isLast) this.#claims.onGiven(shard, to);
      answer = new BulkAnswer(piece.bytes);
      return true;
    };
    const answered = this.#until(isAnswered, signal);
    this.wake();
    await answered;
    return answer;
  }

  /**
   * Resolves when the shards that belong at other members have moved there, or when the hand-over stops making
   * progress.
   */
  async handedOver(): Promise<void> {
    this.#context.mesh.run((now) => this.#step(now));
    await this.#whileProgressing(() => !this.#claims.isHandingOver);
  }

  /** Hands over all shards, and withdraws this member as a possible holder of the group's shards. Never rejects. */
  end(): Promise<void> {
    this.#ending ??= this.#end();
    return this.#ending;
  }

  stop(reason: unknown): void {
    if (this.#stopped.signal.aborted) return;
    this.#stopped.abort(reason);
    this.nextAtMs = Number.POSITIVE_INFINITY;
    this.#waits.stop();
    const cause = "the state is lost, because the peer stopped without a hand-over";
    const report = (shard: number): void => this.faults.add("STATE_LOST", cause, shard);
    // If the peer stops during a leave, report the state of its open shards as lost immediately. Only the result of
    // `close` would show whether they had any state, but the process may exit before `close` finishes.
    const isLeaving = this.#ending !== undefined && this.#hasState;
    for (const { shard, stage, parcel } of this.#claims.stop()) {
      const mayHaveBytes = stage === "closing" ? this.#hasState : stage === "open" && isLeaving;
      if (mayHaveBytes || parcel?.state !== undefined) report(shard);
    }
    this.shards.stop(isLeaving ? () => {} : report);
    this.faults.stop();
  }

  async #end(): Promise<void> {
    const isEmpty = (): boolean => this.#claims.size === 0;
    this.#claims.end();
    this.#context.mesh.run((now) => this.#step(now));
    await this.#whileProgressing(isEmpty);
    this.#claims.abandon();
    this.#context.mesh.run((now) => this.#step(now));
    // This wait needs no timeout, because each running `open` and `close` has its own.
    await this.#until(isEmpty).catch(() => {});
  }

  /** Waits until `isDone` returns true. It gives up if no shard has been closing or been released for `timeoutMs`. */
  async #whileProgressing(isDone: () => boolean): Promise<void> {
    const closes = this.#closes;
    while (!isDone()) {
      const [{ size }, { ended }] = [this.#claims, closes];
      const hasProgressed = (): boolean =>
        this.#claims.size < size || closes.ended > ended || isDone();
      try {
        await this.#waits.until(hasProgressed, { timeoutMs: this.#timeoutMs }, () => "");
      } catch {
        // Keep waiting while a shard is closing, because its running handlers and `close` each have their own timeout.
        if (closes.started === closes.ended || this.#stopped.signal.aborted) return;
      }
    }
  }

  /**
   * Calls `write`, which records this member's shard claims in the registry. If the registry is full, this member stops
   * holding the group's shards. Other members could not see its claims, so a shard could end up with two holders.
   */
  #announce(write: () => void): void {
    if (this.#stopped.signal.aborted) return;
    try {
      write();
    } catch (cause) {
      this.faults.add("REGISTRY_FULL", "this member is no candidate any more", undefined, cause);
      this.stop(cause);
      this.#later(() => this.#context.mesh.run((now) => this.#claims.withdraw(now)));
    }
  }

  #until(isReached: () => boolean, signal?: AbortSignal): Promise<void> {
    return this.#waits.until(isReached, { signal }, () => "");
  }

  /** After a split, the other side may hold this member's shards, so its claims need confirming as after a stall. */
  #onSideChanged(): void {
    const goesOn = this.#side?.goesOn !== false;
    if (goesOn && !this.#goesOn) this.#claims.onStall();
    this.#goesOn = goesOn;
    this.onChanged(undefined);
  }

  #standing(): Standing {
    const own = this.#context.standing();
    if (this.#staysClosed?.()) return { ...own, isJoined: false, weight: 0 };
    const isAlone = !own.isJoined && this.#opensAlone?.() === true;
    const standing = isAlone ? { ...own, isJoined: true, weight: own.weight || 1 } : own;
    return this.#isRetired ? { ...standing, weight: 0 } : standing;
  }

  #step(now: number): void {
    this.#isStepDue = false;
    if (this.#stopped.signal.aborted) return;
    this.#noteStall(now);
    this.#stalls.onStep(now);
    if (this.#placement?.excluded.has(this.#context.address)) this.#aside.begin(now, QUIET_MS);
    const isBroken = now < this.#aside.untilMs;
    const standing = this.#standing();
    const mayTakeOver = standing.mayTakeOver && this.#goesOn;
    // A shard only pauses on the smaller side, and keeps its state. A singleton's function cannot pause.
    const mustClose = this.faults.isSingleton && this.#side?.fault !== undefined;
    const lacksVote = this.#side?.isAdmitted === false;
    if (lacksVote && standing.isJoined) warnOfWaitingStart(this.#context, this.#group);
    this.#claims.update({ ...standing, isBroken, mayTakeOver, mustClose, lacksVote }, now);
    if (this.#stopped.signal.aborted) return;
    const tickAtMs = this.#claims.size > 0 ? this.#stalls.nextAtMs : Infinity;
    this.nextAtMs = Math.min(
      tickAtMs,
      this.#claims.nextAtMs(),
      isBroken ? this.#aside.untilMs : tickAtMs,
    );
    this.#waits.look();
  }

  /**
   * Returns a record of when and how this member created a shard's empty copy. If two copies later conflict, their
   * records decide which one wins. The record's `isMajority` flag is also set if another member still claims the shard,
   * because that member was excluded as unresponsive and its copy must lose.
   */
  #originOf(shard: number, now: number): Origin {
    const { mesh, failed, directory } = this.#context;
    const hasOutweighed = this.#side?.hasOutweighed === true || failed.isMajority(now);
    return {
      atMs: Math.floor(mesh.context.membership.wallMs(now)),
      isMajority: hasOutweighed || directory.claimsOf(this.#group, shard).size > 1,
    };
  }

  #noteStall(now: number): boolean {
    if (!this.#stalls.hasStalled(now)) return false;
    if (this.#claims.size > 0) this.#stalledAtMs = now;
    this.#claims.onStall();
    return true;
  }

  async #open(shard: number, state: Uint8Array | undefined): Promise<void> {
    // A store opens a shard when it sees the claim. It needs none of the signals and timeouts that guard callbacks.
    if (this.#placement !== undefined) return this.#onOpened(shard);
    let startedAtMs = 0;
    try {
      await this.shards.open(shard, state, () => {
        startedAtMs = this.#context.environment.now();
      });
    } catch (cause) {
      return this.#input((now) => {
        this.#aside.onFailure(shard, startedAtMs, now);
        this.faults.add("SHARD_FAILED", "open failed, and is tried again", shard, cause);
        this.#claims.onOpenFailed(shard, loggedText(cause), now);
      });
    }
    this.#onOpened(shard);
  }

  #onOpened(shard: number): void {
    if (!this.faults.isSingleton) this.#aside.onSuccess(shard);
    this.#input((now) => this.#claims.onOpened(shard, now));
  }

  async #merge(shard: number, lost: Uint8Array | undefined): Promise<void> {
    await this.shards.merge(shard, lost);
    this.#input((now) => this.#claims.onMerged(shard, now));
  }

  async #close(shard: number, reason: CloseReason): Promise<void> {
    const nowMs = this.#context.environment.now();
    const wasReplaced = reason === "conflict" && nowMs - this.#stalledAtMs < QUIET_MS;
    if (wasReplaced && this.#placement !== undefined) this.#aside.begin(nowMs, QUIET_MS);
    this.#closes.started += 1;
    const state = await this.shards.close(shard, reason);
    this.#closes.ended += 1;
    this.#input((now) => this.#claims.onClosed(shard, state, now));
  }

  /**
   * Fetches a shard's state from its previous holder, and retries until the fetch succeeds or that holder refuses.
   * Other failures must always be retried, because the previous holder may already have handed the shard over to this
   * member.
   */
  async #fetch(
    from: string,
    claim: { shard: number; claimId: number },
    signal: AbortSignal,
  ): Promise<void> {
    const { requests, environment } = this.#context;
    while (!signal.aborted) {
      let parcel: Parcel | undefined;
      try {
        parcel = await fetchParcel(requests, from, { group: this.#group, ...claim }, signal);
      } catch {
        await pause(environment, FETCH_RETRY_MS, signal);
        continue;
      }
      if (signal.aborted) return;
      return this.#input((now) => {
        if (parcel === undefined) this.#claims.onFetchRefused(claim.shard, now);
        else this.#claims.onFetched(claim.shard, parcel.state, now);
      });
    }
  }

  #input(give: (now: number) => void): void {
    if (this.#stopped.signal.aborted) return;
    give(this.#context.environment.now());
    this.wake();
  }

  #later(work: () => void | Promise<void>): void {
    void Promise.resolve().then(work);
  }
}

/**
 * The abort reason of a fetch. It is a string, because an Error would capture a stack trace for each shard that moves.
 */
const FETCH_ENDED = "the fetch has ended";
