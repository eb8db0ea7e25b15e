// The steps of a graceful shutdown. The library, the agent and `gossip run` all follow this schedule.

import {
  clearInterval,
  monotonicMs,
  nextTurn,
  pause,
  setInterval,
  waitAtMost,
} from "../base/platform-timers.js";
import type { Feature } from "../mesh/feature.js";
import { DEFAULT_NOTICE_MS, SHUTDOWN_REASON } from "../routing/core/working-members.js";
import { isOnLoopback } from "./options/options.js";
import type { PeerRuntime } from "./peer-runtime.js";
import type { CordonOptions } from "./readiness.js";
import { DEFAULT_GRACE_PERIOD_MS, Deadlines, type Step } from "./shutdown-deadlines.js";

/** The fraction of `timeoutMs` for which the hand-over of shards waits for running handlers before it abandons them. */
const HANDLERS_SHARE = 0.75;
/** The extra time that adapters get after the drain's deadline, to save the partial results of aborted work. */
const STORE_CUT_MS = 2_500;
/** How often a last holder saves its keys ahead of the leave. A shutdown that ends sooner saves them only once. */
const SAVE_PERIOD_MS = 1_500;
/**
 * The timeout of a leave that begins after its deadline. The process is still running then, so the platform allows more
 * time than `gracePeriodMs` says.
 */
const LATE_LEAVE_MS = 15_000;

export const RAISE_GRACE_PERIOD = "raise your platform's grace period and GOSSIP_GRACE_PERIOD";

/** The members of `Peer` that a shutdown uses. */
export interface LeavingPeer {
  readonly runtime: PeerRuntime;
  cordon(reason: string, options: CordonOptions): unknown;
  handlersSettled(): Promise<void>;
  handOver(): Promise<void>;
  leave(): Promise<void>;
  stop(): Promise<void>;
}

/** One caller's part in a shutdown. None of its promises rejects. */
export interface ShutdownPart {
  /** Undefined until the peer has started. The caller's steps run even if it never does. */
  readonly peer: LeavingPeer | undefined;
  /** Resolves once the peer has started, or has failed to. */
  readonly starting?: Promise<void> | undefined;
  readonly noticeMs?: number | undefined;
  readonly timeoutMs?: number | undefined;
  /** How long a successor may need to start serving after it has taken the keys. A last holder serves meanwhile. */
  readonly successorStartMs?: number | undefined;
  /** The advice that ends a warning about work that missed its deadline. */
  readonly cure?: string;
  /** Tells the caller's clients that this process takes no more work. */
  announce?(): void;
  /** Stops taking requests, and resolves once the running requests have finished. `leftMs` is their share of the time. */
  drain?(leftMs: number): Promise<void>;
  readonly cleanUp?: (() => Promise<void>) | undefined;
  onLeft?(): void;
}

/** Whether a platform probably runs the peer, and replaces it after a stop. False on a laptop and in tests. */
export function isDeployed({ runtime }: LeavingPeer): boolean {
  const { options, isProduction = false } = runtime.setup;
  return isProduction || options.gracePeriodMs !== undefined || !isOnLoopback(options.address);
}

/** Makes the peer stop taking work until it restarts. */
export function stopTakingWork(peer: LeavingPeer): void {
  try {
    void peer.cordon(SHUTDOWN_REASON, { untilRestart: true });
  } catch {
    // Either the peer has stopped, or its protocol has no cordon. The other members still see the leave.
  }
}

/** The graceful shutdown of one peer, for all parts that are added in the same tick. */
export class Shutdown {
  /** Resolves when the peer has begun to stop. */
  readonly ended: Promise<void>;
  takesParts = true;
  readonly #first: ShutdownPart;
  readonly #parts: ShutdownPart[] = [];
  readonly #beganAtMs = monotonicMs();
  readonly #successorWait = new AbortController();
  #deadlines: Deadlines;

  constructor(first: ShutdownPart, { awaitsSuccessor }: { awaitsSuccessor: boolean }) {
    this.#first = first;
    if (!awaitsSuccessor) this.skipSuccessorWait();
    this.add(first);
    this.#deadlines = this.#plan();
    const saving = setInterval(() => {
      for (const feature of this.#features) feature.saveEarly?.();
    }, SAVE_PERIOD_MS);
    this.ended = this.#run().finally(() => {
      clearInterval(saving);
      this.skipSuccessorWait();
    });
  }

  get peer(): LeavingPeer | undefined {
    return this.#first.peer;
  }

  add(part: ShutdownPart): void {
    this.#parts.push(part);
    if (part.peer !== undefined) announce(part.peer, part.noticeMs ?? DEFAULT_NOTICE_MS);
    else void part.starting?.then(() => part.peer && announce(part.peer, 0));
    part.announce?.();
  }

  /** Ends a last holder's wait for a successor, and prevents a later wait. Returns whether the peer was waiting. */
  skipSuccessorWait(): boolean {
    const wasWaiting = this.#features.some((feature) => feature.isAwaitingSuccessor);
    const wasOver = this.#successorWait.signal.aborted;
    this.#successorWait.abort();
    return wasWaiting && !wasOver;
  }

  leftMs(step: Step): number {
    return this.#deadlines.leftMs(step);
  }

  get #features(): readonly Feature[] {
    return this.peer?.runtime.features.built ?? [];
  }

  /** The longest `timeoutMs` of the parts. It limits the steps that they share. */
  get #timeoutMs(): number {
    return Math.max(...this.#parts.map(({ timeoutMs = Infinity }) => timeoutMs));
  }

  async #run(): Promise<void> {
    // Yield, so that the signal's other listeners can add their parts first.
    await Promise.resolve();
    this.takesParts = false;
    const parts = this.#parts;
    await this.#awaitNotice();
    // Plan again, because further parts may have been added, and the peer may have started during the notice.
    this.#deadlines = this.#plan();
    const deadlines = this.#deadlines;
    await this.#awaitSuccessor();
    await Promise.all(parts.map((part) => part.drain?.(deadlines.leftMs("drain", part.timeoutMs))));
    const spentMs = await this.#drainAdapters(this.#timeoutMs);
    // The hand-over precedes the clean-up, which may close the database that a shard's `close` callback writes to.
    await this.#handOver();
    // A request that outlasted the hand-over may have started a stream. Both waits are one step, with one timeout.
    await this.#drainAdapters(this.#timeoutMs - spentMs);
    await Promise.all(
      parts.map(
        ({ cleanUp, timeoutMs }) =>
          cleanUp && waitAtMost(deadlines.leftMs("onShutdown", timeoutMs), cleanUp),
      ),
    );
    const leaveMs = deadlines.leftMs("leave") || LATE_LEAVE_MS;
    if (!(await waitAtMost(leaveMs, async () => await this.peer?.leave()))) {
      const message = `the grace period has ended before the leave, so some data may lack a second copy for a while: ${RAISE_GRACE_PERIOD}`;
      this.peer?.runtime.setup.options.logger.warn({}, message);
    }
    for (const part of parts) part.onLeft?.();
    // `stop` warns of any shards that were not handed over. Node prints that in the next event-loop iteration.
    void this.peer?.stop();
    await nextTurn();
  }

  #plan(): Deadlines {
    const runtime = this.peer?.runtime;
    const periodMs = runtime?.setup.options.gracePeriodMs ?? DEFAULT_GRACE_PERIOD_MS;
    const beganAtMs = runtime?.shutdownBeganAtMs ?? this.#beganAtMs;
    const hasShare = this.#features.some((feature) => feature.hasShare);
    if (hasShare) return new Deadlines(beganAtMs, periodMs, "handOver");
    const hasCleanUp = this.#parts.some(({ cleanUp }) => cleanUp) || runtime?.drains.size;
    return new Deadlines(beganAtMs, periodMs, hasCleanUp ? "cleanUp" : "leave");
  }

  async #awaitNotice(): Promise<void> {
    const noticeMs = Math.max(...this.#parts.map(({ noticeMs = DEFAULT_NOTICE_MS }) => noticeMs));
    const leftMs = this.#deadlines.leftMs("successor", this.#beganAtMs + noticeMs - monotonicMs());
    if (leftMs > 0) await pause(leftMs);
  }

  async #awaitSuccessor(): Promise<void> {
    const runtime = this.peer?.runtime;
    if (runtime === undefined) return;
    const [wait, deadlines] = [this.#successorWait, this.#deadlines];
    const { successorWaitMs = Infinity } = runtime.setup.options;
    const waitMs = deadlines.leftMs("successor", Math.min(successorWaitMs, this.#timeoutMs));
    if (waitMs === 0) wait.abort();
    void pause(waitMs, wait.signal).then(() => wait.abort());
    const extraMs = (this.#first.successorStartMs ?? 0) + deadlines.routingMs;
    deadlines.postpone(await runtime.awaitSuccessor(wait.signal, extraMs));
  }

  /** Waits for the adapters' running work, and returns the time that this took. */
  async #drainAdapters(timeoutMs: number): Promise<number> {
    const drains = this.peer?.runtime.drains;
    if (!drains?.size) return 0;
    const { cure = RAISE_GRACE_PERIOD } = this.#first;
    const beganAtMs = monotonicMs();
    let drained: Promise<unknown> = Promise.resolve();
    await waitAtMost(this.#deadlines.leftMs("drain", timeoutMs), (deadline) => {
      drained = Promise.all(Array.from(drains, (drain) => drain(deadline, cure)));
      return drained;
    });
    // Give the adapters time to save the partial results of the work that the deadline has aborted.
    const savingMs = Math.min(STORE_CUT_MS, this.#timeoutMs);
    await waitAtMost(this.#deadlines.leftMs("handOver", savingMs), () => drained);
    return monotonicMs() - beganAtMs;
  }

  async #handOver(): Promise<void> {
    const { peer } = this;
    if (peer === undefined) return;
    const abandonHandlers = (): void => {
      for (const feature of this.#features) feature.abandonHandlers?.();
    };
    const ends = (work: Promise<void>, step: Step, share = 1): Promise<boolean> =>
      waitAtMost(this.#deadlines.leftMs(step, share * this.#timeoutMs), () => work);
    if (!(await ends(peer.handlersSettled(), "drain"))) abandonHandlers();
    const handedOver = peer.handOver();
    // Shards accept requests until they move, so new handlers may have started since the previous wait.
    if (!(await ends(handedOver, "drain", HANDLERS_SHARE))) abandonHandlers();
    await ends(handedOver, "handOver", 1 - HANDLERS_SHARE);
  }
}

function announce(peer: LeavingPeer, noticeMs: number): void {
  const { runtime } = peer;
  runtime.noticeMs = noticeMs;
  runtime.shutdownBeganAtMs ??= monotonicMs();
  runtime.announceShutdown();
  stopTakingWork(peer);
}
