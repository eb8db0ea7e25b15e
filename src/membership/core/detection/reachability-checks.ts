// Checks whether a member is reachable. A check sends a probe over a link. If the link breaks, it dials the member's
// port to see whether the port is closed (a port probe). The result is reported to this peer's failure detector, and to
// any watchers that requested an indirect probe of the member.

import { MAX_CHECK_MS, SECOND_PORT_PROBE_MS } from "../../../base/core/timing/native-timing.js";
import type { ProbeResult } from "../table/history.js";

/**
 * The maximum number of watchers that can wait for the result when this peer probes a member on their behalf. In
 * practice no member has this many watchers.
 */
export const MAX_ASKERS = 32;

/**
 * How many times a link is reopened during one check before the member counts as silent. A single broken link may be
 * only a connection reset.
 */
const MAX_RELINKS = 2;

/**
 * A watcher that has asked this peer to probe a member on its behalf (an indirect probe), and is waiting for the
 * result.
 */
export interface Asker {
  readonly linkId: number;
  readonly seq: number;
}

interface Check {
  readonly address: string;
  readonly askers: Asker[];
  readonly begunAtMs: number;
  /** The number of consecutive dials that the member's port has refused. */
  refusals: number;
  /** How often the link was reopened during this check. */
  relinks: number;
  /**
   * When the member's port is due to be dialled a second time, after it refused the first dial. Infinity while a dial
   * is in flight.
   */
  portProbeAtMs: number | undefined;
  /** The check's overall deadline. */
  endAtMs: number;
}

export interface CheckContext {
  /** Sends a probe to the member, opening a link if there is none. Returns false if no link can be opened now. */
  probe(address: string, now: number): boolean;
  probePort(address: string, now: number): void;
  /**
   * Returns the longer probe timeout that applies to a slow member during congestion. A reachability check must last at
   * least this long, or it would report every slow member as silent.
   */
  patienceMs(address: string): number;
  onResult(
    address: string,
    result: ProbeResult,
    askers: readonly Asker[],
    tookMs: number,
    now: number,
  ): void;
}

/** The running reachability checks, at most one for each member. */
export class ReachabilityChecks {
  readonly #context: CheckContext;
  readonly #timeoutMs: number;
  readonly #checks = new Map<string, Check>();

  constructor(context: CheckContext, probeTimeoutMs: number) {
    this.#timeoutMs = Math.max(MAX_CHECK_MS, 2 * probeTimeoutMs);
    this.#context = context;
  }

  has(address: string): boolean {
    return this.#checks.has(address);
  }

  /**
   * Starts checking whether a member is reachable. If a check is already running, `asker` is added to the watchers that
   * receive its result.
   */
  begin(address: string, asker: Asker | undefined, now: number): void {
    const held = this.#checks.get(address);
    if (held !== undefined) {
      if (asker !== undefined && held.askers.length < MAX_ASKERS) held.askers.push(asker);
      return;
    }
    this.#start(address, asker, now);
    this.#probe(address, now);
  }

  /**
   * Verifies that a member's port is still closed, after an earlier check found it closed. A single refused dial
   * confirms this, and a plain dial is far cheaper than opening a link.
   */
  recheckPort(address: string, now: number): void {
    if (this.#checks.has(address)) return;
    const check = this.#start(address, undefined, now);
    check.refusals = 1;
    this.#probePort(check, now);
  }

  /**
   * Resends a probe that was lost because its link closed. Retries are limited, so that a member that refuses every
   * link is not redialled for the whole duration of the check.
   */
  onLost(address: string, now: number): void {
    const check = this.#checks.get(address);
    if (check === undefined || check.portProbeAtMs !== undefined) return;
    if (check.relinks >= MAX_RELINKS) return;
    check.relinks += 1;
    this.#probe(address, now);
  }

  /** The member's link broke, so we check at once whether its port is closed. */
  onLinkBroken(address: string, now: number): void {
    const check = this.#checks.get(address) ?? this.#start(address, undefined, now);
    if (check.relinks >= MAX_RELINKS) {
      this.#end(check, "silent", now);
      return;
    }
    if (check.portProbeAtMs === undefined) this.#probePort(check, now);
  }

  /**
   * Called when a different program answers at the member's port, which means that the member's process has exited. The
   * check ends with the same result as for a closed port.
   */
  onReplaced(address: string, now: number): void {
    this.#end(this.#checks.get(address) ?? this.#start(address, undefined, now), "refused", now);
  }

  onPortProbe(address: string, outcome: "accepted" | "refused" | "silent", now: number): void {
    const check = this.#checks.get(address);
    if (check === undefined) return;
    check.portProbeAtMs = undefined;
    if (outcome === "silent") {
      this.#end(check, "silent", now);
    } else if (outcome === "accepted") {
      check.refusals = 0;
      check.relinks += 1;
      this.#probe(address, now);
    } else {
      check.refusals += 1;
      if (check.refusals >= 2) this.#end(check, "refused", now);
      else check.portProbeAtMs = now + SECOND_PORT_PROBE_MS;
    }
  }

  onAnswered(address: string, now: number): void {
    const check = this.#checks.get(address);
    if (check !== undefined) this.#end(check, "reachable", now);
  }

  /** Reports the member as silent, because the probe of its reachability check timed out. */
  onMissed(address: string, now: number): void {
    const check = this.#checks.get(address);
    if (check !== undefined) this.#end(check, "silent", now);
  }

  onTimeout(now: number): void {
    for (const check of this.#checks.values()) {
      if (now >= check.endAtMs) this.#end(check, "silent", now);
      else if (check.portProbeAtMs !== undefined && now >= check.portProbeAtMs)
        this.#probePort(check, now);
    }
  }

  nextAtMs(): number {
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const { portProbeAtMs, endAtMs } of this.#checks.values()) {
      nextAtMs = Math.min(nextAtMs, endAtMs);
      if (portProbeAtMs !== undefined) nextAtMs = Math.min(nextAtMs, portProbeAtMs);
    }
    return nextAtMs;
  }

  /** Extends the deadlines by the length of a stall. */
  delayBy(durationMs: number): void {
    for (const check of this.#checks.values()) {
      check.endAtMs += durationMs;
      if (check.portProbeAtMs !== undefined) check.portProbeAtMs += durationMs;
    }
  }

  #start(address: string, asker: Asker | undefined, now: number): Check {
    const check: Check = {
      address,
      askers: asker === undefined ? [] : [asker],
      begunAtMs: now,
      refusals: 0,
      relinks: 0,
      portProbeAtMs: undefined,
      endAtMs: now + Math.max(this.#timeoutMs, this.#context.patienceMs(address)),
    };
    this.#checks.set(address, check);
    return check;
  }

  /**
   * Sends the check's probe. If it cannot be sent, the check is dropped without a result, because that is no evidence
   * that the member is silent.
   */
  #probe(address: string, now: number): void {
    if (!this.#context.probe(address, now)) this.#checks.delete(address);
  }

  #probePort(check: Check, now: number): void {
    // Mark the dial to the member's port as in flight, so that another broken link does not start a second dial.
    check.portProbeAtMs = Number.POSITIVE_INFINITY;
    this.#context.probePort(check.address, now);
  }

  #end(check: Check, result: ProbeResult, now: number): void {
    this.#checks.delete(check.address);
    this.#context.onResult(check.address, result, check.askers, now - check.begunAtMs, now);
  }
}
