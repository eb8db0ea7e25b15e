// The network between hosts: how long a packet takes, whether it arrives, and which dials are refused.

import type { Random } from "../../base/core/random.js";
import type { Host } from "./host.js";

/** The one-way delay of a packet. */
export interface Latency {
  /** The minimum delay, in milliseconds. */
  readonly oneWayMs: number;
  /**
   * The upper bound of a uniformly distributed extra delay, in milliseconds. One packet in a hundred is delayed by ten
   * times this value instead.
   */
  readonly jitterMs: number;
}

/** Options of the simulated network. */
export interface NetworkOptions {
  /** The latency between hosts in the same zone. Default 0.25 ms and 0.1 ms, as within a data centre. */
  readonly latency?: Latency;
  /**
   * The latency between zones, keyed by `"zoneA zoneB"` with the two names in sorted order. Default: as within a zone.
   */
  readonly zoneLatency?: Readonly<Record<string, Latency>>;
  /** The share of packets lost on every path, from 0 to 1. Default 0. */
  readonly lossRate?: number;
  /** Each host's bandwidth, in bytes per millisecond. Default 125,000 (a gigabit a second). */
  readonly bytesPerMs?: number;
  /** Whether connections use TLS, which adds two round trips to connection setup. Default false. */
  readonly tls?: boolean;
}

interface Rule {
  readonly from: ReadonlySet<Host>;
  readonly to: ReadonlySet<Host>;
}

interface LossRule extends Rule {
  readonly lossRate: number;
}

interface SizeRule extends Rule {
  readonly maxBytes: number;
}

const DEFAULT_LATENCY: Latency = { oneWayMs: 0.25, jitterMs: 0.1 };
const DEFAULT_BYTES_PER_MS = 125_000;
const SEGMENT_BYTES = 1_448;
/** Ten megabits a second. On a slower network, bursts from many peers are noticeably delayed. */
const FAST_BYTES_PER_MS = 1_250;

/** Models the latency, packet loss and injected faults of the paths between hosts. */
export class Network {
  readonly bytesPerMs: number;
  readonly tls: boolean;
  readonly #options: NetworkOptions;
  readonly #random: Random;
  readonly #latencies = new Map<string, Latency>();
  #cuts: Rule[] = [];
  #refusals: Rule[] = [];
  #losses: LossRule[] = [];
  #sizeLimits: SizeRule[] = [];

  constructor(options: NetworkOptions, random: Random) {
    this.#options = options;
    this.#random = random;
    this.bytesPerMs = options.bytesPerMs ?? DEFAULT_BYTES_PER_MS;
    this.tls = options.tls ?? false;
  }

  /** Drops all packets from the `from` hosts to the `to` hosts. The opposite direction is not affected. */
  cut(from: Iterable<Host>, to: Iterable<Host>): void {
    this.#cuts.push({ from: new Set(from), to: new Set(to) });
  }

  /** Simulates a firewall that answers connection attempts from the `from` hosts to the `to` hosts with a reset. */
  refuse(from: Iterable<Host>, to: Iterable<Host>): void {
    this.#refusals.push({ from: new Set(from), to: new Set(to) });
  }

  /** Drops the fraction `lossRate` of the packets from the `from` hosts to the `to` hosts. */
  lose(from: Iterable<Host>, to: Iterable<Host>, lossRate: number): void {
    this.#losses.push({ from: new Set(from), to: new Set(to), lossRate });
  }

  /** Silently drops packets larger than `maxBytes` from the `from` hosts to the `to` hosts. */
  limitSize(from: Iterable<Host>, to: Iterable<Host>, maxBytes: number): void {
    this.#sizeLimits.push({ from: new Set(from), to: new Set(to), maxBytes });
  }

  /** Removes all injected cuts, refusals, losses and size limits. */
  heal(): void {
    this.#cuts = [];
    this.#refusals = [];
    this.#losses = [];
    this.#sizeLimits = [];
  }

  /** True if no fault is injected, the base loss rate is zero, and the bandwidth is at least 10 Mbit/s. */
  get isSound(): boolean {
    const { lossRate = 0 } = this.#options;
    return this.isWhole && lossRate === 0 && this.bytesPerMs >= FAST_BYTES_PER_MS;
  }

  /** The maximum one-way delay of a packet on any path. */
  get longestOneWayMs(): number {
    const { latency = DEFAULT_LATENCY, zoneLatency = {} } = this.#options;
    const latencies = [latency, ...Object.values(zoneLatency)];
    return Math.max(...latencies.map(({ oneWayMs, jitterMs }) => oneWayMs + 10 * jitterMs));
  }

  /** True while no cut, refusal, loss or size limit is injected on any path. */
  get isWhole(): boolean {
    const dropping = this.#cuts.length + this.#losses.length + this.#sizeLimits.length;
    return dropping + this.#refusals.length === 0;
  }

  /**
   * True if no packet can get from `from` to `to`, because the path is cut or either host has vanished or is asleep.
   */
  isCut(from: Host, to: Host): boolean {
    const isOff = !from.isUp || !to.isUp || from.isAsleep || to.isAsleep;
    return isOff || matches(this.#cuts, from, to);
  }

  /** True if a firewall answers dials on this path with a reset. */
  isRefused(from: Host, to: Host): boolean {
    return matches(this.#refusals, from, to);
  }

  /** True if a size limit on the path drops the first packet of a message of `bytes` bytes. Default: a full packet. */
  isTooLarge(from: Host, to: Host, bytes: number = SEGMENT_BYTES): boolean {
    const packetBytes = Math.min(bytes, SEGMENT_BYTES);
    for (const rule of this.#sizeLimits) {
      if (packetBytes > rule.maxBytes && rule.from.has(from) && rule.to.has(to)) return true;
    }
    return false;
  }

  /** The share of packets lost on a path. */
  lossRate(from: Host, to: Host): number {
    let passRate = 1 - (this.#options.lossRate ?? 0);
    for (const rule of this.#losses) {
      if (rule.from.has(from) && rule.to.has(to)) passRate *= 1 - rule.lossRate;
    }
    return 1 - passRate;
  }

  /** Draws a random one-way delay for the next packet. */
  oneWayMs(from: Host, to: Host): number {
    if (from === to) return 0;
    const { oneWayMs, jitterMs } = this.#latency(from.zone, to.zone);
    const draw = this.#random();
    const jitter = draw < 0.01 ? 10 * jitterMs : draw * jitterMs;
    return oneWayMs + jitter;
  }

  /**
   * Randomly decides whether any segment of a message is lost (`lost`), and whether the loss is a tail loss (`atEnd`).
   * The sender detects a tail loss only by a timeout, because too few segments follow it.
   */
  drawLoss(
    from: Host,
    to: Host,
    bytes: number,
  ): { readonly lost: boolean; readonly atEnd: boolean } {
    const lossRate = this.lossRate(from, to);
    if (lossRate === 0) return NOTHING_LOST;
    const segments = Math.max(1, Math.ceil(bytes / SEGMENT_BYTES));
    let lost = false;
    for (let segment = 1; segment <= segments; segment += 1) {
      if (this.#random() >= lossRate) continue;
      // With fewer than three segments after the lost one, there are too few duplicate ACKs for a fast retransmit.
      if (segments - segment < 3) return { lost: true, atEnd: true };
      lost = true;
    }
    return { lost, atEnd: false };
  }

  #latency(zoneA: string, zoneB: string): Latency {
    const within = this.#options.latency ?? DEFAULT_LATENCY;
    if (zoneA === zoneB) return within;
    const key = zoneA < zoneB ? `${zoneA} ${zoneB}` : `${zoneB} ${zoneA}`;
    let latency = this.#latencies.get(key);
    if (latency === undefined) {
      latency = this.#options.zoneLatency?.[key] ?? within;
      this.#latencies.set(key, latency);
    }
    return latency;
  }
}

const NOTHING_LOST = { lost: false, atEnd: false } as const;

function matches(rules: readonly Rule[], from: Host, to: Host): boolean {
  for (const rule of rules) if (rule.from.has(from) && rule.to.has(to)) return true;
  return false;
}
