// The I/O loop around a protocol state machine (a core): it passes the core its inputs and the time, executes the
// effects that the core returns, and sets the core's timer. It uses no promises, so that the simulator can run it step
// by step.

import type { Rejection, RejectionReason } from "../../base/core/rejection.js";
import { newRejectedCounts } from "../../base/core/rejection.js";
import { inEmptyContext } from "../../base/empty-context.js";
import type { Logger } from "../../base/logger.js";
import { WakeUpTimer } from "../../base/time/wake-up-timer.js";
import type { Environment } from "../../transport/host/environment.js";
import type { SeedEffect, SeedResolved } from "../core/discovery/seed-dials.js";
import type { SeedOutcome } from "../core/discovery/seed-schedule.js";
import type { LinkInquiryEnded, NodeEffect } from "../core/links/node-io.js";
import type { MemberEvent } from "../core/table/member.js";
import { ClockSteps } from "./clock-offset.js";
import { EngineLog } from "./engine-log.js";
import { lookUpSeed } from "./seed-lookup.js";

/**
 * The interface of a protocol's state machine, as the driver uses it: it takes inputs and timeouts, and returns the
 * effects to execute.
 */
interface DrivenCore<Input, Effect> {
  readonly address: string;
  handle(input: Input | SeedResolved, now: number): void;
  onTimeout(now: number): void;
  takeEffects(): readonly Effect[];
  nextTimeoutMs(now: number): number | undefined;
}

/** The effects that the cores of both the native and the legacy protocol emit. */
type SharedEffect =
  SeedEffect | Extract<NodeEffect, { type: "event" | "rejected" | "leave-ended" }>;

/** The callbacks through which a protocol's driver reports events to the peer. */
export interface EngineListener {
  /**
   * Called when the state of the protocol's state machine (the core) may have changed. Anything read from the core
   * earlier may be stale, even if no event follows.
   */
  onCoreChanged(): void;
  onMemberEvent(event: MemberEvent): void;
  onSeedOutcome(outcome: SeedOutcome): void;
  onLeaveEnded(): void;
  onLinkInquiryEnded(end: LinkInquiryEnded): void;
  /** The application's thread did not run for at least this duration. */
  onStalled?(durationMs: number): void;
  /**
   * Reports the result of contacting a seed's address with the legacy protocol. `failure` is undefined if a peer
   * answered.
   */
  onTried?(address: string, failure: string | undefined): void;
}

export interface DriverOptions {
  readonly environment: Environment;
  readonly logger: Logger;
  readonly listener: EngineListener;
}

/**
 * Runs one protocol state machine (a core): feeds it inputs, executes its effects and sets its timer. A subclass
 * connects it to the network.
 */
export abstract class Driver<Input, Effect> {
  readonly rejected: Record<RejectionReason, number> = newRejectedCounts();
  protected readonly environment: Environment;
  protected readonly listener: EngineListener;
  protected readonly log: EngineLog;
  protected isStopped = false;
  readonly #core: DrivenCore<Input, Effect>;
  readonly #clockSteps: ClockSteps;
  readonly #wakeUp: WakeUpTimer;

  constructor(core: DrivenCore<Input, Effect>, { environment, logger, listener }: DriverOptions) {
    this.#core = core;
    this.environment = environment;
    this.listener = listener;
    this.#clockSteps = new ClockSteps(environment);
    this.#wakeUp = new WakeUpTimer(environment, () => this.#onWake());
    this.log = new EngineLog(logger, core.address, this.now());
  }

  now(): number {
    return this.environment.now();
  }

  /** Executes the core's pending effects, and sets the timer for its next wake-up. */
  drain(): void {
    this.listener.onCoreChanged();
    while (!this.isStopped) {
      const effects = this.#core.takeEffects();
      if (effects.length === 0) break;
      // Execute the effects in an empty async context. Otherwise a socket that an effect opens would keep alive the
      // async context of whichever call happened to trigger the effect.
      inEmptyContext(() => {
        for (const effect of effects) this.carryOut(effect);
      });
    }
    if (!this.isStopped) this.onSettled?.();
    this.#wakeUp.set(this.isStopped ? undefined : this.#core.nextTimeoutMs(this.now()));
  }

  /**
   * Sets a fallback timer if the core's wake-up timer is long overdue and may never fire. Call this on activity that
   * does not reach the core.
   */
  checkWake(): void {
    this.#wakeUp.check();
  }

  /** Counts and logs rejected input. */
  reject(reason: RejectionReason, source: string): void {
    this.onRejected({ reason, count: 1, example: source }, source);
  }

  stop(): void {
    this.isStopped = true;
    this.#wakeUp.cancel();
  }

  protected abstract carryOut(effect: Effect): void;
  /** The wall clock jumped by `stepMs`: it was set, or the machine slept. */
  protected abstract onClockStep(stepMs: number): void;
  /** Called after all pending effects have been executed. */
  protected onSettled?(): void;

  protected handle(input: Input | SeedResolved): void {
    if (this.isStopped) return;
    this.checkClock();
    this.#core.handle(input, this.now());
    this.drain();
  }

  /**
   * Checks whether the wall clock has jumped, and if so calls `onClockStep`. This runs before the driver passes an
   * input or a timeout to the core, so that a peer whose machine has slept does not advertise its stale member list.
   */
  protected checkClock(): void {
    const stepMs = this.#clockSteps.take();
    if (stepMs !== undefined) this.onClockStep(stepMs);
  }

  protected carryOutShared(effect: SharedEffect): void {
    switch (effect.type) {
      case "lookup-seed":
        return lookUpSeed(this.environment, effect.seed, (resolved) => this.handle(resolved));
      case "event":
        this.log.event(effect.event);
        return this.listener.onMemberEvent(effect.event);
      case "rejected":
        return this.onRejected(effect.rejection, "a record from another member");
      case "seed-answered":
      case "seed-failed":
        this.log.seedOutcome(effect);
        return this.listener.onSeedOutcome(effect);
      case "leave-ended":
        this.log.left(effect);
        return this.listener.onLeaveEnded();
      default:
        effect satisfies never;
    }
  }

  protected onRejected(rejection: Rejection, source: string): void {
    this.rejected[rejection.reason] += rejection.count;
    this.log.rejection(rejection, source, this.now());
  }

  #onWake(): void {
    if (this.isStopped) return;
    this.checkClock();
    this.#core.onTimeout(this.now());
    this.drain();
  }
}
