// A peer's environment: time, randomness, name look-up and network. This file defines the interface and its real
// implementation. The simulator supplies another, which runs the same peer in virtual time.

import { randomBytes } from "node:crypto";
import { GossipError } from "../../base/core/errors.js";
import type { Memory } from "../../base/core/memory.js";
import type { Random } from "../../base/core/random.js";
import { detached } from "../../base/empty-context.js";
import {
  afterLoopIterations,
  callSurely,
  monotonicMs,
  nextTick,
  nextTurn,
  setTimer,
} from "../../base/platform-timers.js";
import { descriptorShortage, noteDescriptorLimit } from "../../base/system/descriptors.js";
import { machineId } from "../../base/system/machine-id.js";
import { PROCESS_MEMORY } from "../../base/system/process-memory.js";
import type { Clock } from "../../base/time/clock.js";
import { NameResolver } from "../dns/name-resolver.js";
import type { Transport } from "../transport.js";

/** Everything that a peer needs from the outside world: clocks, timers, randomness, DNS and the network. */
export interface Environment extends Clock {
  readonly transport: Transport;
  readonly random: Random;
  /** Reports the process's memory use and limit. If undefined, memory is treated as unlimited. */
  readonly memory?: Memory | undefined;
  /** Returns the cause and the remedy if the process has no free file descriptor. */
  descriptorShortage?(): string | undefined;
  /** Identifies the machine, even from inside a container. Undefined if it is unknown. */
  readonly machineId?: string | undefined;
  /** Returns a random number from 1 to 2^52, which in practice no other peer gets. */
  uniqueId(): number;
  /** Looks up the IP addresses of a DNS name. On failure, `onEnd` receives an empty list and the error. */
  lookup(name: string, onEnd: (addresses: readonly string[], error?: GossipError) => void): void;
  /** The addresses that each seed source has returned, by the source's name. A simulated peer has no seed sources. */
  readonly suggested?: Map<string, readonly string[]>;
}

/**
 * Creates the environment of a real peer: the system's clock, randomness and DNS. Pass the transport's own resolver as
 * `names`, so that the resolver is closed when the transport closes.
 */
export function realEnvironment(
  transport: Transport,
  names: NameResolver = new NameResolver(),
): Environment {
  noteDescriptorLimit();
  return {
    transport,
    random: Math.random,
    memory: PROCESS_MEMORY,
    descriptorShortage,
    machineId: machineId(),
    uniqueId: () => 1 + Number(randomBytes(8).readBigUInt64LE() >> 12n),
    now: monotonicMs,
    wallClockMs: () => Date.now(),
    // One timer or deferred callback may serve many application calls. So it must not inherit the async context of
    // whichever call happens to schedule it.
    setTimer: detached(setTimer),
    suggested: new Map(),
    callSurely: detached(callSurely),
    defer: detached(nextTick),
    nextTurn,
    afterInput: detached(afterLoopIterations),
    lookup(name, onEnd) {
      names.lookup(name, (answer) => {
        if (answer.type === "found") return onEnd(answer.addresses);
        const { error: cause } = answer;
        const message = `${name} cannot be looked up (${cause.message}): check its spelling`;
        onEnd([], new GossipError("LOOKUP_FAILED", message, { cause }));
      });
    },
  };
}

/** Runs the callback after pending input has been read. */
export function afterInput(environment: Environment, callback: () => void): void {
  if (environment.afterInput === undefined) environment.setTimer(callback, 0);
  else environment.afterInput(callback);
}
