// What a module of the core is. A module calls the lower modules that it is given. It never calls upward: it
// reports a fact, which waits in one queue and then reaches every module that handles it.

import type { Limits } from "../base/limits.js";
import { LinkedQueue } from "../base/linked-queue.js";
import type { NativeTiming } from "../base/native-timing.js";
import type { NodeCounters } from "../base/node-counters.js";
import type { Random } from "../base/random.js";
import type { RejectionCounter } from "../base/rejection.js";
import type { Fact } from "./facts.js";
import type { Frame } from "./frames.js";
import type { LinkState } from "./link-table.js";
import type { NodeEffect } from "./node-io.js";

/** Handlers by type of frame. */
export type FrameHandlers = {
  readonly [Each in Frame as Each["type"]]?: (link: LinkState, frame: Each, now: number) => void;
};

/** Handlers by type of fact. */
export type FactHandlers = {
  readonly [Each in Fact as Each["type"]]?: (fact: Each, now: number) => void;
};

/** One entry in a node's list of modules. */
export interface Module {
  readonly frames?: FrameHandlers;
  readonly facts?: FactHandlers;
  /** When {@link onTimeout} has something to do; Infinity for never. */
  nextAtMs?(now: number): number;
  /** Does what is due, if anything. */
  onTimeout?(now: number): void;
}

/** This peer's own condition. The modules in `self/` set it. */
export interface OwnState {
  isLeaving: boolean;
  /** We stay quiet because another process uses our address. */
  hasYielded: boolean;
  /** We are declared failed and have not refuted that, so we declare no failures. */
  isDeclaredFailed: boolean;
}

/** What every module gets, beside its lower modules. */
export interface ModuleContext {
  /** Our advertised address. */
  readonly address: string;
  readonly limits: Limits;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly counters: NodeCounters;
  readonly rejections: RejectionCounter;
  readonly state: OwnState;
  readonly outbox: Outbox;
}

/** What modules hand up: facts for other modules, and effects for the driver. */
export class Outbox {
  readonly facts = new LinkedQueue<Fact>();
  effects: NodeEffect[] = [];

  report(fact: Fact): void {
    this.facts.push(fact);
  }

  emit(effect: NodeEffect): void {
    this.effects.push(effect);
  }
}
