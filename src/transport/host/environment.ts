// The world that a peer runs in: time, randomness, name look-up and network. This file has the real one; a simulated
// one gives the same peer virtual time.

import { randomBytes } from "node:crypto";
import { formatAddress, parseAddress } from "../../base/core/address.js";
import { GossipError } from "../../base/core/errors.js";
import type { Random } from "../../base/core/random.js";
import {
  afterTurns,
  callSurely,
  clearTimeout,
  MAX_TIMER_MS,
  monotonicMs,
  nextTick,
  nextTurn,
  setTimeout,
} from "../../base/platform-timers.js";
import type { SeedResolved } from "../../membership/core/discovery/seed-dials.js";
import { NameResolver } from "../dns/name-resolver.js";
import type { Transport } from "../transport.js";

/** Everything that a peer takes from outside. */
export interface Environment {
  readonly transport: Transport;
  readonly random: Random;
  /** A number from 1 to 2^52 that no other peer draws. */
  uniqueId(): number;
  /** Milliseconds on a monotonic clock with an arbitrary origin. */
  now(): number;
  /** The time of day in milliseconds since 1970. */
  wallClockMs(): number;
  /** Calls `onTimeout` once after `delayMs`. The returned function cancels the timer. */
  setTimer(onTimeout: () => void, delayMs: number): () => void;
  /** Calls soon, even if earlier timers have stopped firing. Absent where timers always fire. */
  callSurely?(onTime: () => void): () => void;
  /** Calls at the end of the current tick. Without it, a timer of 0 ms is used. */
  defer?: ((callback: () => void) => void) | undefined;
  /** Resolves in the next turn of the event loop. Without it, a timer of 0 ms is used. */
  nextTurn?: (() => Promise<void>) | undefined;
  /** Calls once the input that is pending has been read. Without it, a timer of 0 ms is used. */
  afterInput?: ((callback: () => void) => void) | undefined;
  /** Looks up the IP addresses of a DNS name. On failure it gives no addresses, and the error. */
  lookup(name: string, onEnd: (addresses: readonly string[], error?: GossipError) => void): void;
  /** The addresses that each seed source suggests, by its name. A simulated peer has no sources. */
  readonly suggested?: Map<string, readonly string[]>;
}

/** The real clock, the system's randomness, and real DNS. The resolver is closed with the transport. */
export function realEnvironment(
  transport: Transport,
  names: NameResolver = new NameResolver(),
): Environment {
  return {
    transport,
    random: Math.random,
    uniqueId: () => 1 + Number(randomBytes(8).readBigUInt64LE() >> 12n),
    now: () => monotonicMs(),
    wallClockMs: () => Date.now(),
    setTimer(onTimeout, delayMs) {
      const timer = setTimeout(onTimeout, Math.min(delayMs, MAX_TIMER_MS));
      return () => clearTimeout(timer);
    },
    suggested: new Map(),
    callSurely,
    defer: nextTick,
    nextTurn,
    afterInput: afterTurns,
    lookup(name, onEnd) {
      names.lookup(name, (answer) => {
        if (answer.type === "found") return onEnd(answer.addresses);
        const { error: cause } = answer;
        const message = `${name} cannot be looked up (${cause.message}): check how it is written`;
        onEnd([], new GossipError("LOOKUP_FAILED", message, { cause }));
      });
    },
  };
}

/** Calls once the input that is pending has been read. */
export function afterInput(environment: Environment, callback: () => void): void {
  if (environment.afterInput === undefined) environment.setTimer(callback, 0);
  else environment.afterInput(callback);
}

/** Looks up a seed for the core. A name resolves to all its addresses, each with the seed's port. */
export function lookUpSeed(
  environment: Pick<Environment, "lookup" | "suggested" | "setTimer">,
  seed: string,
  onEnd: (resolved: SeedResolved) => void,
): void {
  const parts = parseAddress(seed);
  if (parts === undefined) {
    const addresses = environment.suggested?.get(seed) ?? [];
    const reason = "the source gave no address";
    environment.setTimer(() => onEnd({ type: "seed-resolved", seed, addresses, reason }), 0);
    return;
  }
  environment.lookup(parts.host, (ips, error) => {
    const addresses = ips.map((ip) => formatAddress(ip, parts.port));
    const reason = error?.message ?? `${parts.host} has no address`;
    onEnd({ type: "seed-resolved", seed, addresses, reason, cause: error });
  });
}
