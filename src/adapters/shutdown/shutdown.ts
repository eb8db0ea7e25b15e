// The steps of a graceful shutdown.

import { SILENT_LOGGER, warnOnce } from "../../base/logger.js";
import { monotonicMs, nextTurn, pause } from "../../base/platform-timers.js";
import type { Peer } from "../../peer/peer.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import { ShutdownCall, URGENT_MS } from "./call.js";
import { Deadlines, type Step, waitAtMost } from "./deadlines.js";
import { exitWatch } from "./early-exit.js";
import type { AnyServerOptions, ShutdownOptions } from "./options.js";
import type { AnyServer } from "./server-closer.js";

/** The fraction of `timeoutMs` for which the hand-over of shards waits for running handlers before it abandons them. */
const HANDLERS_SHARE = 0.75;
/** When the peer's first shutdown began. A later one, as from `shutDown` in a hook, has the same grace period. */
const BEGAN_AT = Symbol.for("gossip.shutdown.beganAt");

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

  constructor(first: ShutdownCall) {
    this.#first = first;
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

  /** Lets a last holder go on without a successor. Returns false if it is not waiting for one. */
  endSuccessorWait(): boolean {
    return this.#first.host?.endSuccessorWait() ?? false;
  }

  async #run(): Promise<void> {
    // The signal's other listeners add their calls meanwhile.
    await Promise.resolve();
    this.takesCalls = false;
    const calls = this.#calls;
    const stated = this.#statedDeadlines();
    if (stated === undefined) await pause(Math.min(...calls.map(({ noticeMs }) => noticeMs)));
    // The process may be killed soon, so if only the leave saves a store's keys, no call waits for another call's steps.
    const isUrgent = stated === undefined && this.#first.host?.storesDependOnLeave;
    const groups = isUrgent ? calls.map((call) => [call]) : [calls];
    const prepared = groups.map((group) => this.#prepareLeave(group, stated));
    await Promise.all(
      groups.map(async (group, index) => {
        const deadlines = await (prepared[index] as Promise<Deadlines>);
        await this.#leave(group, deadlines, Promise.all(prepared));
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

  /** Takes the steps before the leave, and returns their deadlines. */
  async #prepareLeave(calls: ShutdownCall[], stated: Deadlines | undefined): Promise<Deadlines> {
    const noticeMs = Math.min(this.#noticeLeftMs(calls), stated?.leftMs("successor") ?? Infinity);
    if (noticeMs > 0) await pause(noticeMs);
    const deadlines = stated ?? new Deadlines(monotonicMs());
    const timeouts = calls.map(({ options }) => options.timeoutMs);
    if (stated !== undefined) await this.#awaitSuccessor(stated.leftMs("successor", timeouts));

    const drains = calls.map((call) => {
      const mayEndPolls = calls.some((other) => other !== call && other.options.onShutdown);
      return { call, ...call.drain(deadlines, mayEndPolls) };
    });
    // A call's `timeoutMs` also limits its wait for the other calls' requests, which may be polls that it ends.
    const answered = Promise.all(drains.map(({ everyOnShutdown }) => everyOnShutdown));
    const mayCleanUp = drains.map(({ call, ownOnShutdown }) =>
      Promise.all([ownOnShutdown, waitAtMost(call.options.timeoutMs ?? Infinity, () => answered)]),
    );
    await Promise.all(drains.map(({ handOver }) => handOver));
    await this.#drainAdapters(deadlines, timeouts);
    deadlines.onStepEnded("drain", timeouts);

    // The hand-over precedes `onShutdown`, which may close the database that a shard's `close` callback writes to.
    await this.#handOver(deadlines, timeouts);
    await Promise.all(
      drains.map(async ({ call, leave }, index) => {
        await mayCleanUp[index];
        // A request that outlasted the hand-over may have started a stream.
        await this.#drainAdapters(deadlines, timeouts);
        deadlines.onStepEnded("handOver", timeouts);
        const { onShutdown, timeoutMs } = call.options;
        const cleanUp = call.callOut("onShutdown", async () => await onShutdown?.());
        await waitAtMost(deadlines.leftMs("onShutdown", [timeoutMs]), () => cleanUp);
        await leave;
      }),
    );
    deadlines.onStepEnded("onShutdown", timeouts);
    return deadlines;
  }

  #noticeLeftMs(calls: ShutdownCall[]): number {
    return this.#beganAtMs + Math.max(...calls.map(({ noticeMs }) => noticeMs)) - monotonicMs();
  }

  async #awaitSuccessor(waitMs: number): Promise<void> {
    const wait = this.#successorWait;
    void pause(waitMs, wait.signal).then(() => wait.abort());
    await this.#first.host?.awaitSuccessor(wait);
  }

  async #drainAdapters(deadlines: Deadlines, timeouts: (number | undefined)[]): Promise<void> {
    const { host, cure } = this.#first;
    if (!host?.drains.size) return;
    const isUrgent = !deadlines.hasGracePeriod && host.storesDependOnLeave;
    const leftMs = Math.min(deadlines.leftMs("drain", timeouts), isUrgent ? URGENT_MS : Infinity);
    let drained: Promise<unknown> = Promise.resolve();
    await waitAtMost(leftMs, (deadline) => {
      drained = Promise.all(Array.from(host.drains, (drain) => drain(deadline, cure)));
      return drained;
    });
    // The adapters store what they have cut.
    await waitAtMost(Math.min(URGENT_MS, deadlines.leftMs("handOver", timeouts)), () => drained);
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

  async #leave(
    calls: ShutdownCall[],
    deadlines: Deadlines,
    others: Promise<unknown>,
  ): Promise<void> {
    if (!(await waitAtMost(this.#noticeLeftMs(calls) + URGENT_MS, () => others))) {
      const message =
        "a store's last holder leaves now to save its keys, although another shutDownOnSignal call still runs: give all options in one call";
      warnOnce(this.peer?.logger ?? SILENT_LOGGER, message);
    }
    // `timeoutMs` does not bound the leave, and lifts its default deadline.
    const timeouts = calls.map(({ options }) =>
      options.timeoutMs === undefined ? undefined : Infinity,
    );
    await waitAtMost(deadlines.leftMs("leave", timeouts), async () => await this.peer?.leave());
  }
}
