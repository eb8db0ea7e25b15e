// Exposes a peer's statistics to Prometheus. Nothing is counted here: each value is read from the peer at scrape time.

import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";
import { GossipError } from "../base/core/errors.js";
import type { HistogramFigures } from "../base/core/histogram.js";
import { knownOptions } from "../base/input/call-options.js";
import { queueMicrotask } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import { HISTOGRAM_DEFINITIONS, METRIC_DEFINITIONS } from "./definitions.js";
import { HoldersFullness } from "./holders-fullness.js";
import type { MeasuredPeer, MetricDefinition, Sample } from "./metric.js";
import { NameLabels } from "./name-labels.js";
import { REDIS_DEFINITIONS } from "./redis-definitions.js";

const MS_PER_SECOND = 1_000;

/** Optional measurements from outside the peer. */
export interface MetricSources {
  /** Replaces the peer's own measurement of the event loop's delay, in milliseconds. */
  readonly eventLoopDelayMs?: (() => number) | undefined;
}

/**
 * Returns a registry of `@prometheus-io/client` with the peer's metrics. `await registry.metrics()` returns the text
 * that Prometheus scrapes, including a help text for each metric. Each call creates a separate registry, so several
 * peers in one process do not share metrics.
 */
export function peerMetrics(peer: Peer, sources: MetricSources = {}): Registry {
  const registry = new Registry();
  const known = knownOptions("peerMetrics", sources, ["eventLoopDelayMs"]);
  const holders = new HoldersFullness(peer);
  const measured = measuredOnce(peer, holders, known);
  const ofRedis = measured.redis === undefined ? [] : REDIS_DEFINITIONS;
  for (const definition of [...METRIC_DEFINITIONS, ...ofRedis]) {
    register(registry, definition, measured, holders);
  }
  for (const { name, help, read } of HISTOGRAM_DEFINITIONS) {
    registry.registerMetric(new ReadHistogram(name, help, () => read(measured)));
  }
  return registry;
}

/** A registry of prom-client or of `@prometheus-io/client`. */
export interface MetricRegistry {
  /** Adds a metric. The two packages serve each other's metrics, but declare incompatible types for them. */
  registerMetric(metric: object): void;
}

/**
 * Adds the peer's metrics to the application's own registry. A registry can hold the metrics of only one peer.
 *
 * @throws `GossipError` INVALID_OPTION if `registry` has no method `registerMetric`.
 */
export function registerPeerMetrics(
  peer: Peer,
  registry: MetricRegistry,
  sources: MetricSources = {},
): void {
  if (typeof registry?.registerMetric !== "function")
    throw new GossipError(
      "INVALID_OPTION",
      "the second argument must be a Registry of prom-client or @prometheus-io/client",
    );
  for (const metric of peerMetrics(peer, sources).getMetricsAsArray())
    registry.registerMetric(metric);
}

/**
 * Builds the view of the peer that metrics read. Many metrics read the same expensive statistics during a scrape, so
 * the view caches those statistics until the next microtask.
 */
function measuredOnce(peer: Peer, holders: HoldersFullness, sources: MetricSources): MeasuredPeer {
  const { engine, eventLoop, redis } = peer.runtime;
  const own = peer.detail(peer.address);
  const [topics, stores, groups] = [new NameLabels(), new NameLabels(), new NameLabels()];
  return {
    address: peer.address,
    redis,
    programRestarts: () => peer.runtime.programRestarts,
    // Fall back to `knownSinceMs`, because the legacy protocol has no start times.
    startedAtMs: own?.startedAtMs ?? own?.knownSinceMs ?? 0,
    crashLoops: () => engine.crashLoops(),
    blockedMs: () => eventLoop.blockedMs,
    eventLoopDelayMs: sources.eventLoopDelayMs ?? (() => eventLoop.p99Ms),
    details: () => peer.details(),
    health: () => peer.health(),
    stats: oncePerScrape(() => peer.stats()),
    topicStats: oncePerScrape(() => topics.apply(peer.topicStats())),
    shardStats: () => groups.apply(peer.shardStats()),
    storeStats: oncePerScrape(() => stores.apply(holders.stores())),
  };
}

function oncePerScrape<T>(read: () => T): () => T {
  let value: T | undefined;
  return () => {
    if (value !== undefined) return value;
    queueMicrotask(() => {
      value = undefined;
    });
    value = read();
    return value;
  };
}

function register(
  registry: Registry,
  definition: MetricDefinition,
  peer: MeasuredPeer,
  holders: HoldersFullness,
): void {
  const { name, help, labels, type, needsHolders, read } = definition;
  const options = { name, help, labelNames: [...labels], registers: [registry] };
  if (type === "gauge") {
    new Gauge({
      ...options,
      async collect() {
        if (needsHolders) await holders.refresh();
        // Clear all series first, so that a label that has disappeared, such as a forgotten topic, does not keep its
        // last value.
        if (labels.length > 0) this.reset();
        for (const [of, value] of read(peer)) this.set(of, value);
      },
    });
  } else {
    new Counter({
      ...options,
      collect() {
        // The peer reports running totals, so replace the previous value instead of adding to it.
        this.reset();
        for (const [of, value] of read(peer)) this.inc(of, value);
      },
    });
  }
}

/** A histogram whose buckets are counted by the peer, and only read here. */
class ReadHistogram extends Histogram {
  readonly #name: string;
  readonly #help: string;
  readonly #read: () => readonly Sample<HistogramFigures>[];

  constructor(name: string, help: string, read: () => readonly Sample<HistogramFigures>[]) {
    super({ name, help, registers: [] });
    this.#name = name;
    this.#help = help;
    this.#read = read;
  }

  /**
   * The method that a registry calls for every output format. The library's `get()` is also built on it.
   */
  async getForPromString() {
    const values = this.#read().flatMap((sample) => this.#seriesOf(sample));
    return { name: this.#name, help: this.#help, type: "histogram", values, aggregator: "sum" };
  }

  #seriesOf([labels, { boundsMs, counts, sumMs, count }]: Sample<HistogramFigures>): object[] {
    const series = (
      suffix: string,
      value: number,
      bound: { le?: number | string } = {},
    ): object => ({
      metricName: `${this.#name}_${suffix}`,
      labels: { ...labels, ...bound },
      sharedLabels: {},
      value,
    });
    let below = 0;
    const buckets = boundsMs.map((boundMs, index) => {
      below += counts[index] ?? 0;
      return series("bucket", below, { le: boundMs / MS_PER_SECOND });
    });
    return [
      ...buckets,
      series("bucket", count, { le: "+Inf" }),
      series("sum", sumMs / MS_PER_SECOND),
      series("count", count),
    ];
  }
}
