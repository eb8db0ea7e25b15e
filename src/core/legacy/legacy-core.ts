// The protocol as a pure state machine: told what happened and what time it is, it says what to
// do. It has no clock, timer, socket or randomness of its own. docs/LEGACY.md tells the rules.

import { ECHO } from "../base/errors.js";
import { mayBeLegacy } from "../base/legacy-versions.js";
import type { PeerInfo, PeerRecord } from "../base/record.js";
import { CANDIDATE_BACKOFF, CHECK_BACKOFF, DEAD_BACKOFF } from "../base/shared-timing.js";
import { type DialFailure, SeedDials } from "../discovery/seed-dials.js";
import { Calls, type PendingCall } from "./calls.js";
import { ExchangeRounds } from "./exchange-rounds.js";
import { FirstHandRecords } from "./first-hand-records.js";
import { FarewellCalls } from "./leave-calls.js";
import type { Effect, ExchangeAnswer, Input } from "./legacy-io.js";
import { type CoreOptions, LegacyState } from "./legacy-state.js";
import { LegacyView } from "./legacy-view.js";
import { answerTo } from "./outgoing-records.js";
import { ThirdPartyRecords } from "./third-party-records.js";

/** One peer's knowledge of its cluster, and what it does next. */
export class Core extends LegacyView {
  readonly #state: LegacyState;
  readonly #calls: Calls;
  readonly #rounds: ExchangeRounds;
  readonly #seeds: SeedDials;
  readonly #farewell: FarewellCalls;
  readonly #thirdParty: ThirdPartyRecords;
  readonly #firstHand: FirstHandRecords;
  /** Addresses of which it was asked whether a peer is there. */
  readonly #tried = new Set<string>();
  #reconnectAtMs: number;
  /** When last someone called who sent our own record alone: ourselves, by another name. */
  #calledSelfAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: CoreOptions, now: number) {
    const state = new LegacyState(options, now);
    super(state);
    this.#state = state;
    this.#calls = new Calls(state);
    this.#rounds = new ExchangeRounds(state, this.#calls, now);
    this.#seeds = new SeedDials({
      address: options.address,
      limits: options.limits,
      schedule: state.seeds,
      // Members too: that is how clusters that were apart come together.
      isKnown: () => false,
      isAlone: () => state.natives === undefined && state.members.liveCount === 0,
      hasYielded: () => false,
      dialSeed: (address, seed, atMs) =>
        this.#calls.exchange(address, { type: "seed", seed }, atMs),
      emit: (effect) => state.effects.push(effect),
    });
    this.#farewell = new FarewellCalls({
      maxUnderWay: options.limits.maxDials,
      call: (address, atMs) => this.#calls.exchange(address, { type: "leave" }, atMs),
      onEnded: (told, untold) => state.effects.push({ type: "leave-ended", told, untold }),
    });
    this.#thirdParty = new ThirdPartyRecords(state);
    this.#firstHand = new FirstHandRecords(state, this.#thirdParty, this.#farewell);
    this.#reconnectAtMs = now + options.timing.reconnectPeriodMs;
    this.#seekFormer(now);
  }

  // What can be asked, beside the view.

  /** True once all were told that we leave, or the time for it ran out. */
  get hasLeft(): boolean {
    return this.#farewell.hasEnded;
  }

  /** How much is held of what is bounded. */
  get sizes() {
    return {
      live: this.liveCount,
      dead: this.#state.members.deadCount,
      candidates: this.#state.dials.waiting,
      seeds: this.#seeds.size,
      calls: this.#calls.size,
    };
  }

  /** When {@link onTimeout} has something to do; undefined for never. A call before is a no-op. */
  nextTimeoutMs(now: number): number | undefined {
    if (this.hasLeft) return undefined;
    if (this.#farewell.isBegun) return this.#farewell.deadlineMs;
    const nextAtMs = Math.min(
      this.#isAlone ? Number.POSITIVE_INFINITY : this.#rounds.nextAtMs,
      this.#isAlone ? Number.POSITIVE_INFINITY : this.#reconnectAtMs,
      this.#state.dials.nextAtMs(now) ?? Number.POSITIVE_INFINITY,
      this.#seeds.nextAtMs() ?? Number.POSITIVE_INFINITY,
    );
    return Number.isFinite(nextAtMs) ? nextAtMs : undefined;
  }

  /**
   * Beside the native protocol there is mostly nobody who speaks this one: then no period wakes the
   * process.
   */
  get #isAlone(): boolean {
    const { liveCount, deadCount } = this.#state.members;
    return this.#state.natives !== undefined && liveCount === 0 && deadCount === 0;
  }

  /** Gives what is to be done since the last call, in order. */
  takeEffects(): readonly Effect[] {
    const effects = this.#state.effects;
    if (effects.length > 0) this.#state.effects = [];
    return effects;
  }

  // What the application does.

  /** Writes our info; it travels with the next exchanges. */
  updateInfo(info: PeerInfo): void {
    const { own, effects } = this.#state;
    own.updateInfo(info);
    effects.push({ type: "event", event: { type: "member-updated", member: this.self } });
  }

  /** Adds a seed and dials it at once. Returns false when there are too many. */
  addSeed(seed: string, now: number): boolean {
    return this.#seeds.add(seed, now);
  }

  /** Tells the live members that we go; ends with a `leave-ended` effect. */
  leave(now: number): void {
    if (this.#farewell.isBegun) return;
    const { own, members, timing } = this.#state;
    own.leave();
    this.#seeds.end();
    this.#farewell.begin(members.liveAddresses(), now + timing.leaveTimeoutMs, now);
  }

  /** Someone may be at that address. */
  suggestDial(address: string, now: number): void {
    if (address !== this.address) this.#thirdParty.suggestDial(address, now);
  }

  /** Finds out at once whether a peer is at that address; ends with a `tried` effect. */
  tryDial(address: string, now: number): void {
    this.#tried.add(address);
    if (this.#isLive(address)) this.#onTried(address, undefined);
    else this.#calls.exchange(address, { type: "dial" }, now);
  }

  #onTried(address: string, failure: string | undefined): void {
    if (this.#tried.delete(address)) this.#state.effects.push({ type: "tried", address, failure });
  }

  /** Another of our kind got no answer from that member: we ask whether it is there. */
  check(address: string, now: number): void {
    const isBusy = this.#calls.rotationCount >= this.#state.limits.maxExchanges;
    if (isBusy || this.#farewell.isBegun || !this.#isLive(address)) return;
    if (!this.#calls.isInRotation(address)) this.#calls.ping(address, now);
  }

  /** Takes a member that is dead off our list; by this dialect nobody else can be told. */
  forget(address: string): void {
    this.#state.members.forget(address);
  }

  /** This machine slept for that long. */
  onAway(forMs: number): void {
    this.#state.members.onAway(forMs, Number.POSITIVE_INFINITY);
  }

  /** Raises our version to what we are known by elsewhere. */
  raiseVersion(version: number): void {
    this.#state.own.raiseTo(version);
  }

  /** Peers of our kind are dead: a few of us look at once whether legacy peers still list them. */
  onDead(now: number): void {
    if (!this.#farewell.isBegun) this.#rounds.onDead(now);
  }

  /** That address speaks the native protocol now. */
  onNative(address: string, now: number): void {
    this.#state.now = now;
    this.#state.members.remove(address, "it speaks the native protocol now", now);
  }

  // What happens.

  /** Takes in one message, or the end of one call. */
  handle(input: Input, now: number): void {
    this.#state.now = now;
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
    if (!this.#farewell.isBegun) {
      this.#rounds.exchangeHurried(now);
      this.#onDialTimeout(now);
    }
    for (const rejection of this.#state.rejections.take()) {
      this.#state.effects.push({ type: "rejected", rejection });
    }
  }

  /** Does what has become due. */
  onTimeout(now: number): void {
    if (this.hasLeft) return;
    this.#state.now = now;
    if (this.#farewell.isBegun) return this.#farewell.onTimeout(now);
    this.#rounds.onTimeout(now);
    if (now >= this.#reconnectAtMs) this.#onReconnectTimeout(now);
    this.#seeds.onTimeout(now);
    this.#onDialTimeout(now);
  }

  /** Forgets members that have long been dead, and looks whether one of the others is back. */
  #onReconnectTimeout(now: number): void {
    const { members, peerStatistics, timing, random } = this.#state;
    this.#reconnectAtMs = now + timing.reconnectPeriodMs;
    members.forgetDeadBefore(now - timing.deadRetentionMs);
    peerStatistics.prune((address) => this.remembers(address));
    const address = members.pickDead(random);
    if (address !== undefined) this.#thirdParty.suggestDial(address, now);
    this.#seekFormer(now);
  }

  #seekFormer(now: number): void {
    const { members, former, random } = this.#state;
    for (const address of former.take(members.liveCount === 0, random, now)) {
      this.suggestDial(address, now);
    }
  }

  /** Begins as many of the waiting dials as the limits allow. */
  #onDialTimeout(now: number): void {
    const { dials, counters } = this.#state;
    for (;;) {
      const address = dials.take(now);
      if (address === undefined) return;
      counters.dialsStarted += 1;
      this.#calls.exchange(address, { type: "dial" }, now);
    }
  }

  // Messages.

  /** The caller is not known, so nothing that it sends is first-hand. */
  #onExchangeRequest(requestId: number, records: readonly PeerRecord[], now: number): void {
    const { members, natives, counters, effects } = this.#state;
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
    this.#state.counters.exchangesAnswered += 1;
    if (call.purpose.type === "leave") return this.#farewell.onCallEnded(true, now);
    if (this.#isEcho(call, input)) return this.#onUnreached(call, { reason: ECHO }, now);
    this.#state.counters.recordsReceived += input.records.length;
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

  /** It answers with what we sent, or with nothing, and it was not ourselves who took that in: everyone else has a record. */
  #isEcho({ address, begunAtMs }: PendingCall, { records, complete }: ExchangeAnswer): boolean {
    const isOursAlone = records.every((each) => each.address === this.address);
    return complete && isOursAlone && !this.#isLive(address) && this.#calledSelfAtMs < begunAtMs;
  }

  /** It is there, though its exchange failed: a legacy peer may be waiting for a silent address. */
  #onPong(callId: number, now: number): void {
    const call = this.#calls.end(callId);
    if (call === undefined) return;
    this.#state.counters.pingsAnswered += 1;
    if (call.purpose.type === "leave") return this.#farewell.onCallEnded(false, now);
    const wasLive = this.#isLive(call.address);
    this.#firstHand.onPong(call, now);
    this.#onReached(call, wasLive, now);
  }

  #onCallFailed(input: Extract<Input, { type: "call-failed" }>, now: number): void {
    const call = this.#calls.end(input.callId);
    if (call === undefined) return;
    if (this.#isLive(call.address)) this.#state.peerStatistics.onMissed(call.address);
    if (call.isPing) this.#state.counters.pingsFailed += 1;
    else this.#state.counters.exchangesFailed += 1;
    if (call.purpose.type === "leave") return this.#farewell.onCallEnded(false, now);
    // A live member gets a second chance whatever the failure was; of others only those do that
    // may be there but busy.
    const mayBeThere = input.timedOut || this.#isLive(call.address);
    if (!call.isPing && mayBeThere && !this.#farewell.isBegun) {
      this.#calls.pingAfter(call, now);
      return;
    }
    this.#onUnreached(call, input, now);
  }

  #isLive(address: string): boolean {
    return this.#state.members.live(address) !== undefined;
  }

  /** Somebody answers at that address, which was a live member already or not. */
  #onReached(call: PendingCall, wasLive: boolean, now: number): void {
    const { address, purpose, isPing, begunAtMs } = call;
    const { peerStatistics, dials } = this.#state;
    if (this.#isLive(address)) peerStatistics.onAnswered(address, now - begunAtMs, true);
    this.#thirdParty.forgetCandidate(address);
    if (purpose.type === "seed") {
      if (isPing) this.#seeds.onPong(purpose.seed, now);
      else this.#seeds.onDialEnded(purpose.seed, undefined, now);
    } else if (purpose.type === "dial") {
      this.#onTried(address, undefined);
      dials.end(address);
      if (wasLive) dials.rest(address, CHECK_BACKOFF, now);
      else if (!this.#isLive(address)) dials.rest(address, CANDIDATE_BACKOFF, now);
    }
  }

  /** Nobody answers at that address. */
  #onUnreached(call: PendingCall, failure: DialFailure, now: number): void {
    const { address, purpose, begunAtMs, heldVersion } = call;
    const { members, former, dials, corrections } = this.#state;
    // A member that has answered since this call began is there, whatever became of the call.
    const lastContactMs = members.rotation.lastContactMs(address);
    const isOvertaken = lastContactMs !== undefined && lastContactMs > begunAtMs;
    if (!this.#farewell.isBegun && !isOvertaken) members.remove(address, failure.reason, now);
    if (purpose.type === "seed") {
      this.#seeds.onDialEnded(purpose.seed, failure, now);
    } else if (purpose.type === "dial") {
      this.#onTried(address, failure.reason);
      const said = this.#thirdParty.candidate(address)?.version ?? heldVersion;
      if (corrections.onAbsent(address, said)) this.onDead(now);
      this.#thirdParty.forgetCandidate(address);
      dials.end(address);
      const isDead = this.remembers(address) || former.has(address);
      dials.rest(address, isDead ? DEAD_BACKOFF : CANDIDATE_BACKOFF, now);
    }
  }
}
