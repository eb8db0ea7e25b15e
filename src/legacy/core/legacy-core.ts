// The legacy protocol as a pure state machine: it takes inputs and the time, and returns effects.
// src/legacy/README.md states the rules.

import { ECHO } from "../../base/core/errors.js";
import { mayBeLegacy } from "../../base/core/members/legacy-versions.js";
import type { PeerInfo, PeerRecord } from "../../base/core/members/record.js";
import {
  CANDIDATE_BACKOFF,
  CHECK_BACKOFF,
  DEAD_BACKOFF,
} from "../../base/core/timing/shared-timing.js";
import { type DialFailure, SeedDials } from "../../membership/core/discovery/seed-dials.js";
import { memberUpdated } from "../../membership/core/table/member.js";
import { Calls, type PendingCall } from "./calls.js";
import { ExchangeRounds } from "./exchange-rounds.js";
import { FirstHandRecords } from "./first-hand-records.js";
import { LeaveCalls } from "./leave-calls.js";
import type { Effect, ExchangeAnswer, Input } from "./legacy-io.js";
import { type LegacyOptions, LegacyState } from "./legacy-state.js";
import { LegacyView } from "./legacy-view.js";
import { answerTo } from "./outgoing-records.js";
import { ThirdPartyRecords } from "./third-party-records.js";

export class LegacyCore extends LegacyView {
  readonly #calls: Calls;
  readonly #rounds: ExchangeRounds;
  readonly #seeds: SeedDials;
  readonly #leave: LeaveCalls;
  readonly #thirdParty: ThirdPartyRecords;
  readonly #firstHand: FirstHandRecords;
  /** Addresses with a pending {@link tryDial}. */
  readonly #tried = new Set<string>();
  #reconnectAtMs: number;
  /**
   * When this peer last received an exchange that contained only its own record. Such an exchange suggests that the
   * peer dialled itself through an alias.
   */
  #calledSelfAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: LegacyOptions, now: number) {
    super(new LegacyState(options, now));
    const { state } = this;
    this.#calls = new Calls(state);
    this.#rounds = new ExchangeRounds(state, this.#calls, now);
    this.#seeds = new SeedDials({
      address: options.address,
      limits: options.limits,
      schedule: state.seeds,
      // Seeds are dialled even if they are members, so that split clusters merge.
      isKnown: () => false,
      isAlone: () => state.natives === undefined && state.members.liveCount === 0,
      hasYielded: () => false,
      dialSeed: (address, seed, atMs) =>
        this.#calls.exchange(address, { type: "seed", seed }, atMs),
      emit: (effect) => state.effects.push(effect),
    });
    this.#leave = new LeaveCalls({
      maxUnderWay: options.limits.maxDials,
      call: (address, atMs) => this.#calls.exchange(address, { type: "leave" }, atMs),
      onEnded: (told, untold) => state.effects.push({ type: "leave-ended", told, untold }),
    });
    this.#thirdParty = new ThirdPartyRecords(state);
    this.#firstHand = new FirstHandRecords(state, this.#thirdParty, this.#leave);
    this.#reconnectAtMs = now + options.timing.reconnectPeriodMs;
    this.#dialFormerMembers(now);
  }

  /** True when all calls that announce this peer's leave have completed, or the leave has timed out. */
  get hasLeft(): boolean {
    return this.#leave.hasEnded;
  }

  /** True while any address in the dial queue is waiting or is being dialled. */
  get isDialling(): boolean {
    return !this.state.dials.isIdle;
  }

  /** The current numbers of live members, dead members, addresses waiting to be dialled, seeds and pending calls. */
  get sizes() {
    return {
      live: this.liveCount,
      dead: this.state.members.deadCount,
      candidates: this.state.dials.waiting,
      seeds: this.state.seeds.size,
      calls: this.#calls.size,
    };
  }

  /**
   * Returns the time at which {@link onTimeout} is next due, or undefined if no timer is needed. Calling it earlier is
   * a no-op.
   */
  nextTimeoutMs(now: number): number | undefined {
    if (this.hasLeft) return undefined;
    if (this.#leave.isBegun) return this.#leave.deadlineMs;
    const nextAtMs = Math.min(
      this.#isAlone ? Number.POSITIVE_INFINITY : this.#rounds.nextAtMs,
      this.#isAlone ? Number.POSITIVE_INFINITY : this.#reconnectAtMs,
      this.state.dials.nextAtMs(now) ?? Number.POSITIVE_INFINITY,
      this.state.seeds.nextAtMs() ?? Number.POSITIVE_INFINITY,
    );
    return Number.isFinite(nextAtMs) ? nextAtMs : undefined;
  }

  /**
   * True if this peer runs the native protocol and knows no legacy peer, as in most native clusters. The periodic
   * timers of the legacy core then stay off.
   */
  get #isAlone(): boolean {
    const { liveCount, deadCount } = this.state.members;
    return this.state.natives !== undefined && liveCount === 0 && deadCount === 0;
  }

  /**
   * Returns the effects (calls to make and events to emit) that have been queued since this method was last called, in
   * order, and empties the queue.
   */
  takeEffects(): readonly Effect[] {
    const effects = this.state.effects;
    if (effects.length > 0) this.state.effects = [];
    return effects;
  }

  /** Updates this peer's info, which later exchanges then spread. */
  updateInfo(info: PeerInfo): void {
    const { own, effects } = this.state;
    const previous = this.self;
    own.updateInfo(info);
    effects.push({ type: "event", event: memberUpdated(previous, this.self) });
  }

  /** Adds a seed and dials it at once. Returns false if there are too many seeds. */
  addSeed(seed: string, now: number): boolean {
    return this.#seeds.add(seed, now);
  }

  /** Announces our leave to the live members. Completion is reported by a `leave-ended` effect. */
  leave(now: number): void {
    if (this.#leave.isBegun) return;
    const { own, members, timing } = this.state;
    own.leave();
    this.#seeds.end();
    this.#leave.begin(members.liveAddresses(), now + timing.leaveTimeoutMs, now);
  }

  /** Queues a dial to an address at which a peer may be running. */
  suggestDial(address: string, now: number): void {
    if (address !== this.address) this.#thirdParty.suggestDial(address, now);
  }

  /** Checks at once whether a peer answers at the address. The result is reported by a `tried` effect. */
  tryDial(address: string, now: number): void {
    this.#tried.add(address);
    if (this.#isLive(address)) this.#onTried(address, undefined);
    else this.#calls.exchange(address, { type: "dial" }, now);
  }

  #onTried(address: string, failure: string | undefined): void {
    if (this.#tried.delete(address)) this.state.effects.push({ type: "tried", address, failure });
  }

  /** Pings a member that another peer has failed to reach. */
  check(address: string, now: number): void {
    const isBusy = this.#calls.rotationCount >= this.state.limits.maxExchanges;
    if (isBusy || this.#leave.isBegun || !this.#isLive(address)) return;
    if (!this.#calls.isInRotation(address)) this.#calls.ping(address, now);
  }

  /** Removes a dead member from our own list only, because the legacy protocol has no way to spread the removal. */
  forget(address: string): void {
    this.state.members.forget(address);
  }

  /**
   * Called after this machine was suspended for `forMs`. After a long suspension, members are not advertised to other
   * peers until they answer again.
   */
  onAway(forMs: number): void {
    this.state.members.onAway(forMs, Number.POSITIVE_INFINITY);
  }

  /** Raises the version of this peer's legacy record to `version`, the version of its record in the native protocol. */
  raiseVersion(version: number): void {
    this.state.own.raiseTo(version);
  }

  /**
   * Called when a native peer (one that runs this library) has died. Starts exchanges with a random sample of the
   * legacy peers, so that those that still list the dead peer are sent a tombstone for it.
   */
  onDead(now: number): void {
    if (!this.#leave.isBegun) this.#rounds.onDead(now);
  }

  /** Removes a legacy member, because the peer at its address has switched to the native protocol. */
  onNative(address: string, now: number): void {
    this.state.now = now;
    this.state.members.remove(address, "it speaks the native protocol now", now);
  }

  handle(input: Input, now: number): void {
    this.state.now = now;
    switch (input.type) {
      case "exchange-request":
        this.#onExchangeRequest(input.requestId, input.records, now);
        break;
      case "exchange-answer":
        this.#onExchangeAnswer(input, now);
        break;
      case "pong":
        this.#onPong(input.callId, now);
        break;
      case "call-failed":
        this.#onCallFailed(input, now);
        break;
      case "seed-resolved":
        this.#seeds.onResolved(input, now);
        break;
      default:
        input satisfies never;
    }
    if (!this.#leave.isBegun) {
      this.#rounds.exchangeUrgent(now);
      this.#startDials(now);
    }
    for (const rejection of this.state.rejections.take()) {
      this.state.effects.push({ type: "rejected", rejection });
    }
  }

  onTimeout(now: number): void {
    if (this.hasLeft) return;
    this.state.now = now;
    if (this.#leave.isBegun) return this.#leave.onTimeout(now);
    this.#rounds.onTimeout(now);
    if (now >= this.#reconnectAtMs) this.#onReconnectTimeout(now);
    this.#seeds.onTimeout(now);
    this.#startDials(now);
  }

  /**
   * Forgets members that have been dead for longer than `deadRetentionMs`, and dials a random remaining dead member in
   * case it has returned.
   */
  #onReconnectTimeout(now: number): void {
    const { members, peerStatistics, timing, random } = this.state;
    this.#reconnectAtMs = now + timing.reconnectPeriodMs;
    members.forgetDeadBefore(now - timing.deadRetentionMs);
    peerStatistics.prune((address) => this.remembers(address));
    const address = members.pickDead(random);
    if (address !== undefined) this.#thirdParty.suggestDial(address, now);
    this.#dialFormerMembers(now);
  }

  #dialFormerMembers(now: number): void {
    const { members, former, random } = this.state;
    for (const address of former.take(members.liveCount === 0, random, now)) {
      this.suggestDial(address, now);
    }
  }

  /** Starts as many queued dials as the concurrency and rate limits allow. */
  #startDials(now: number): void {
    const { dials, counters } = this.state;
    for (;;) {
      const address = dials.take(now);
      if (address === undefined) return;
      counters.dialsStarted += 1;
      this.#calls.exchange(address, { type: "dial" }, now);
    }
  }

  /**
   * Answers an inbound exchange. The legacy protocol does not identify the caller, so all received records are treated
   * as third-party reports, even the caller's own.
   */
  #onExchangeRequest(requestId: number, records: readonly PeerRecord[], now: number): void {
    const { members, natives, counters, effects } = this.state;
    counters.exchangesServed += 1;
    counters.recordsReceived += records.length;
    if (records.every(({ address }) => address === this.address)) this.#calledSelfAtMs = now;
    for (const record of records) this.#thirdParty.learn(record, now);
    const answer = members.withoutUnheard(answerTo(records, this.own, members, natives));
    effects.push({ type: "answer", requestId, records: answer });
  }

  #onExchangeAnswer(input: ExchangeAnswer, now: number): void {
    const call = this.#calls.end(input.callId);
    if (call === undefined) return;
    this.state.counters.exchangesAnswered += 1;
    if (call.purpose.type === "leave") return this.#leave.onCallEnded(true, now);
    if (this.#isEcho(call, input)) return this.#onUnreachable(call, { reason: ECHO }, now);
    this.state.counters.recordsReceived += input.records.length;
    const wasLive = this.#isLive(call.address);
    let firstHand: PeerRecord | undefined;
    for (const record of input.records) {
      if (record.address === call.address) firstHand = record;
      else this.#thirdParty.learn(record, now);
    }
    if (firstHand === undefined) this.#firstHand.onUnnamed(call, now);
    else this.#firstHand.onRecord(call, firstHand, now);
    if (firstHand !== undefined && mayBeLegacy(firstHand)) {
      this.#rounds.onLegacyAnswer(call, input, now);
    }
    this.#onReached(call, wasLive, now);
  }

  /**
   * Whether the answer comes from an echo service and not from a peer. An echo contains only our own record or nothing,
   * whereas a peer adds its own record. A call that reached this peer itself through an alias does not count as an
   * echo.
   */
  #isEcho({ address, begunAtMs }: PendingCall, { records, complete }: ExchangeAnswer): boolean {
    const hasOnlyOurRecord = records.every((each) => each.address === this.address);
    return (
      complete && hasOnlyOurRecord && !this.#isLive(address) && this.#calledSelfAtMs < begunAtMs
    );
  }

  /**
   * Handles the answer to a ping. A legacy peer may answer pings even after a member list exchange with it has failed,
   * because its exchange handler can block while it waits for an unresponsive address.
   */
  #onPong(callId: number, now: number): void {
    const call = this.#calls.end(callId);
    if (call === undefined) return;
    this.state.counters.pingsAnswered += 1;
    if (call.purpose.type === "leave") return this.#leave.onCallEnded(false, now);
    const wasLive = this.#isLive(call.address);
    this.#firstHand.onPong(call, now);
    this.#onReached(call, wasLive, now);
  }

  #onCallFailed(input: Extract<Input, { type: "call-failed" }>, now: number): void {
    const call = this.#calls.end(input.callId);
    if (call === undefined) return;
    if (this.#isLive(call.address)) this.state.peerStatistics.onMissed(call.address);
    if (call.isPing) this.state.counters.pingsFailed += 1;
    else this.state.counters.exchangesFailed += 1;
    if (call.purpose.type === "leave") return this.#leave.onCallEnded(false, now);
    // Follow a failed exchange with a ping. A live member is pinged after any failure. Any other address is pinged only
    // after a timeout, since its peer may just be busy.
    const mayBeThere = input.timedOut || this.#isLive(call.address);
    if (!call.isPing && mayBeThere && !this.#leave.isBegun) {
      this.#calls.pingAfter(call, now);
      return;
    }
    this.#onUnreachable(call, input, now);
  }

  #isLive(address: string): boolean {
    return this.state.members.live(address) !== undefined;
  }

  #onReached(call: PendingCall, wasLive: boolean, now: number): void {
    const { address, purpose, isPing, begunAtMs } = call;
    const { peerStatistics, dials } = this.state;
    if (this.#isLive(address)) peerStatistics.onAnswered(address, now - begunAtMs, true);
    this.#thirdParty.forgetCandidate(address);
    if (purpose.type === "seed") {
      if (isPing) this.#seeds.onPong({ seed: purpose.seed, address }, now);
      else this.#seeds.onDialEnded({ seed: purpose.seed, address }, undefined, now);
    } else if (purpose.type === "dial") {
      this.#onTried(address, undefined);
      dials.end(address);
      if (wasLive) dials.rest(address, CHECK_BACKOFF, now);
      else if (!this.#isLive(address)) dials.rest(address, CANDIDATE_BACKOFF, now);
    }
  }

  #onUnreachable(call: PendingCall, failure: DialFailure, now: number): void {
    const { address, purpose, begunAtMs, heldVersion } = call;
    const { members, former, dials, corrections } = this.state;
    // Do not remove a member that has answered another call since this failed call began, because it is alive.
    const lastContactMs = members.rotation.lastContactMs(address);
    const isOvertaken = lastContactMs !== undefined && lastContactMs > begunAtMs;
    if (!this.#leave.isBegun && !isOvertaken) members.remove(address, failure.reason, now);
    if (purpose.type === "seed") {
      this.#seeds.onDialEnded({ seed: purpose.seed, address }, failure, now);
    } else if (purpose.type === "dial") {
      this.#onTried(address, failure.reason);
      const version = this.#thirdParty.candidate(address)?.version ?? heldVersion;
      if (corrections.onAbsent(address, version)) this.onDead(now);
      this.#thirdParty.forgetCandidate(address);
      dials.end(address);
      const isDead = this.remembers(address) || former.has(address);
      dials.rest(address, isDead ? DEAD_BACKOFF : CANDIDATE_BACKOFF, now);
    }
  }
}
