// The steps of a graceful shutdown. without-grace-period.ts shortens their waits if the grace period is unknown.

import { monotonicMs, nextTurn, pause, waitAtMost } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import { ShutdownCall } from "./call.js";
import { Deadlines, type Drain, type Step } from "./deadlines.js";
import { exitWatch } from "./early-exit.js";
import type { AnyServerOptions, ShutdownOptions } from "./options.js";
import type { AnyServer } from "./server-closer.js";
import { Urgency } from "./without-grace-period.js";

/** The fraction of `timeoutMs` for which the hand-over of shards waits for running handlers before it abandons them. */
const HANDLERS_SHARE = 0.75;
/** The extra time that adapters get after the drain's deadline, to save the partial results of aborted work. */
const STORE_CUT_MS = 2_500;
/**
 * The key of the start time of the peer's first shutdown. A later shutdown, such as a `shutDown` in a hook, counts its
 * grace period from that time too.
 */
const BEGAN_AT = Symbol.for("gossip.shutdown.beganAt");

/** A call whose servers have begun to drain. */
interface DrainingCall extends Drain {
  readonly call: ShutdownCall;
  readonly deadlines: Deadlines;
}

/**
 * Runs the steps of `shutDownOnSignal` immediately, for use in a framework's shutdown hook. It resolves when the peer
 * has stopped, and does not exit the process.
 *
 * @throws GossipError INVALID_OPTION
 */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<ShutdownOptions, "signals">,
): Promise<void>;
/** This overload also takes servers with `stop`, such as Bun's. */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<AnyServerOptions, "signals">,
): Promise<void>;
/** Repeats the first signature, because `Parameters` reads the last one. */
export function shutDown(
  peer: PeerOrPromise,
  options?: Omit<ShutdownOptions, "signals">,
): Promise<void>;
export async function shutDown(
  peer: PeerOrPromise,
  options: Omit<ShutdownOptions<AnyServer>, "signals"> = {},
): Promise<void> {
  const call = new ShutdownCall("shutDown", peer, options);
  await new Shutdown(call).ended;
  await call.peer?.stop();
}

/**
 * The graceful shutdown of one peer, for all calls that are added in the same tick. Even if the peer has not started,
 * the servers are closed and the callbacks run.
 *
 * @internal
 */
export class Shutdown {
  readonly ended: Promise<void>;
  takesCalls = true;
  readonly #first: ShutdownCall;
  readonly #calls: ShutdownCall[] = [];
  readonly #beganAtMs = monotonicMs();
  readonly #successorWait = new AbortController();
  readonly #urgency: Urgency;

  constructor(first: ShutdownCall) {
    this.#first = first;
    this.#urgency = new Urgency(first, this.#calls, this.#beganAtMs);
    this.add(first);
    exitWatch.add(this);
    this.ended = this.#run().finally(() => {
      this.#successorWait.abort();
      exitWatch.delete(this);
    });
  }

  get peer(): Peer | undefined {
    return this.#first.peer;
  }

  add(call: ShutdownCall): void {
    this.#calls.push(call);
    call.announce();
  }

  /** Aborts a last holder's wait for a successor. Returns false if no such wait is running. */
  endSuccessorWait(): boolean {
    return this.#first.host?.endSuccessorWait() ?? false;
  }

  async #run(): Promise<void> {
    // Yield, so that the signal's other listeners can add their calls first.
    await Promise.resolve();
    this.takesCalls = false;
    const calls = this.#calls;
    const stated = this.#statedDeadlines();
    const notices = calls.map(({ noticeMs }) => noticeMs);
    if (stated === undefined) await pause(Math.min(...notices));
    const noticed = this.#awaitNotice(Math.max(...notices), stated);
    const mayDrain = noticed.then(() => this.#awaitSuccessor(stated));
    const draining = calls.map((call) => this.#drain(call, mayDrain, stated));
    const prepared = draining.map(async (each) => await this.#prepareLeave(await each, draining));
    await Promise.all(
      draining.map(async (each, index) => {
        await prepared[index];
        await this.#leave(await each, Promise.all(prepared));
      }),
    );
    for (const call of calls) call.onLeft();
    // `stop` warns of any shards that were not handed over. Node prints that in the next event-loop iteration.
    void this.peer?.stop();
    await nextTurn();
  }

  #statedDeadlines(): Deadlines | undefined {
    const { host } = this.#first;
    if (host?.gracePeriodMs === undefined) return undefined;
    const beganAtMs = host.getShared<number>(BEGAN_AT) ?? this.#beganAtMs;
    host.setShared(BEGAN_AT, beganAtMs);
    return new Deadlines(beganAtMs, host.gracePeriodMs);
  }

  async #awaitNotice(noticeMs: number, stated: Deadlines | undefined): Promise<void> {
    const noticeLeftMs = this.#beganAtMs + noticeMs - monotonicMs();
    const leftMs = Math.min(noticeLeftMs, stated?.leftMs("successor") ?? Infinity);
    if (leftMs > 0) await pause(leftMs);
  }

  async #awaitSuccessor(stated: Deadlines | undefined): Promise<void> {
    if (stated === undefined) return;
    const wait = this.#successorWait;
    const waitMs = stated.leftMs("successor", this.#urgency.timeoutsOf(this.#first));
    void pause(waitMs, wait.signal).then(() => wait.abort());
    const servedMs = await this.#first.host?.awaitSuccessor(wait, stated.routingMs);
    stated.postpone(servedMs ?? 0);
  }

  async #drain(
    call: ShutdownCall,
    mayDrain: Promise<void>,
    stated: Deadlines | undefined,
  ): Promise<DrainingCall> {
    await this.#awaitNotice(call.noticeMs, stated);
    await this.#urgency.awaitAllCalls(mayDrain);
    const deadlines = stated ?? new Deadlines(monotonicMs());
    const cleaners = this.#calls.filter((other) => other !== call && other.options.onShutdown);
    const timeouts = cleaners.map(({ options }) => options.timeoutMs ?? 0);
    const longestMs = Math.max(0, ...timeouts.filter(Number.isFinite));
    return { call, deadlines, ...call.drain(deadlines, cleaners.length > 0, longestMs) };
  }

  /** Runs one call's steps before the leave: draining the adapters, handing over shards, and `onShutdown`. */
  async #prepareLeave(own: DrainingCall, all: readonly Promise<DrainingCall>[]): Promise<void> {
    const { call, deadlines } = own;
    const { timeoutMs, onShutdown } = call.options;
    const awaitAll = (part: keyof Drain): Promise<void> =>
      this.#urgency.awaitAllCalls(Promise.all(all.map(async (each) => await (await each)[part])));
    // Limit the wait for the other calls' requests to this call's `timeoutMs`. Those requests may be long polls that
    // only this call's `onShutdown` ends.
    const answered = waitAtMost(timeoutMs ?? Infinity, () => awaitAll("everyOnShutdown"));
    await own.handOver;
    await awaitAll("handOver");
    const timeouts = this.#urgency.timeoutsOf(call);
    const drainBeganAtMs = monotonicMs();
    await this.#drainAdapters(deadlines, timeouts);
    const spentMs = monotonicMs() - drainBeganAtMs;
    deadlines.onStepEnded("drain", timeouts);

    // The hand-over precedes `onShutdown`, which may close the database that a shard's `close` callback writes to.
    await this.#handOver(deadlines, timeouts);
    await Promise.all([own.ownOnShutdown, answered]);
    // A request that outlasted the hand-over may have started a stream. Both waits are one step, with one timeout.
    await this.#drainAdapters(deadlines, timeouts, spentMs);
    deadlines.onStepEnded("handOver", timeouts);
    const cleanUp = call.callOut("onShutdown", () => onShutdown?.());
    await waitAtMost(deadlines.leftMs("onShutdown", [timeoutMs]), () => cleanUp);
    await own.leave;
  }

  async #drainAdapters(
    deadlines: Deadlines,
    timeouts: (number | undefined)[],
    spentMs = 0,
  ): Promise<void> {
    const { host, cure } = this.#first;
    if (!host?.drains.size) return;
    const urgentMs = this.#urgency.limitMs - spentMs;
    const unspent = timeouts.map((ms) => (ms === undefined ? undefined : ms - spentMs));
    const leftMs = Math.min(deadlines.leftMs("drain", unspent), urgentMs);
    let drained: Promise<unknown> = Promise.resolve();
    await waitAtMost(leftMs, (deadline) => {
      drained = Promise.all(Array.from(host.drains, (drain) => drain(deadline, cure)));
      return drained;
    });
    // Give the adapters time to save the partial results of the work that the deadline has aborted.
    await waitAtMost(Math.min(STORE_CUT_MS, deadlines.leftMs("handOver", timeouts)), () => drained);
  }

  async #handOver(deadlines: Deadlines, timeouts: (number | undefined)[]): Promise<void> {
    const { peer, host } = this.#first;
    if (peer === undefined || host === undefined) return;
    const ends = async (work: Promise<void>, step: Step, share?: number): Promise<boolean> => {
      const hasEnded = await waitAtMost(deadlines.leftMs(step, timeouts, share), () => work);
      deadlines.onStepEnded(step, timeouts);
      return hasEnded;
    };
    if (!(await ends(peer.handlersSettled(), "drain"))) host.abandonShardHandlers();
    const handedOver = peer.handOver();
    // Shards accept requests until they move, so new handlers may have started since the previous wait.
    if (!(await ends(handedOver, "drain", HANDLERS_SHARE))) host.abandonShardHandlers();
    await ends(handedOver, "handOver", 1 - HANDLERS_SHARE);
  }

  async #leave({ call, deadlines }: DrainingCall, prepared: Promise<unknown>): Promise<void> {
    await this.#urgency.awaitBeforeLeave(call, prepared);
    const timeouts = this.#urgency.timeoutsOf(call);
    deadlines.onStepEnded("onShutdown", timeouts);
    // If a call sets `timeoutMs`, the leave has no timeout other than the grace period.
    const lifted = timeouts.map((ms) => (ms === undefined ? undefined : Infinity));
    await waitAtMost(deadlines.leftMs("leave", lifted), async () => await this.peer?.leave());
  }
}
