// Tests the metrics that a scrape returns, and that the dashboard and alert rules in deploy/ refer only to metrics that
// exist.

import { readFileSync } from "node:fs";
import { collectDefaultMetrics, Registry } from "@prometheus-io/client";
import { peerMetrics, registerPeerMetrics } from "gossip/metrics";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { processMetrics } from "../../src/metrics/process-metrics.js";
import { REDIS_DEFINITIONS } from "../../src/metrics/redis-definitions.js";
import { eventually } from "../support/eventually.js";
import { startCluster, startPeer } from "../support/peers.js";
import { startAgent } from "./admin/clients.js";

const ROOT = new URL("../../", import.meta.url);

interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: string;
  readonly values: readonly {
    readonly metricName?: string;
    readonly labels: Readonly<Record<string, unknown>>;
    readonly value: number;
  }[];
}

describe("a metrics scrape", () => {
  test("a peer's Prometheus metrics report members by status, and the frames and probes between them", async () => {
    const [first, second] = await startCluster(2);
    const registry = peerMetrics(first);
    expect(await sampleOf(registry, "gossip_members", { status: "live" })).toBe(2);
    expect(await sampleOf(registry, "gossip_joined")).toBe(1);
    await eventually(async () => {
      const of = { direction: "in", kind: "probe-answer" };
      expect(await sampleOf(registry, "gossip_frames_total", of)).toBeGreaterThan(0);
      expect(await sampleOf(registry, "gossip_frame_bytes_total", of)).toBeGreaterThan(0);
      expect(
        await sampleOf(registry, "gossip_probe_outcomes_total", { outcome: "timely" }),
      ).toBeGreaterThan(0);
    });
    await second?.leave();
    await eventually(async () => {
      expect(await sampleOf(registry, "gossip_members", { status: "left" })).toBe(1);
    });
  });

  test("a peer's Prometheus metrics report round-trip times in seconds, as a histogram with cumulative buckets", async () => {
    const [first] = await startCluster(2);
    await eventually(() => expect(first.stats().roundTrips.count).toBeGreaterThan(0));
    const text = await peerMetrics(first).metrics();
    const bucket = /gossip_round_trip_seconds_bucket\{le="(.*)"\} (\d+)/g;
    const counts = Array.from(text.matchAll(bucket), ([, , count]) => Number(count));
    expect(counts).toEqual(counts.toSorted((a, b) => a - b));
    const [, count = ""] = /gossip_round_trip_seconds_count (\d+)/.exec(text) ?? [];
    expect(counts.at(-1)).toBe(Number(count));
    const [, sum = ""] = /gossip_round_trip_seconds_sum ([\d.e-]+)/.exec(text) ?? [];
    // Check that the unit is seconds, not milliseconds: a round trip on one machine takes less than one second.
    expect(Number(sum) / Number(count)).toBeLessThan(1);
  });

  test("a peer's Prometheus metrics report a topic's published, delivered, missed and retained messages", async () => {
    const peer = await startPeer({ limits: { maxQueuedMessages: 2 } });
    const topic = peer.topic("prices", { retain: { messages: 4 } });
    const events = topic.subscribe();
    for (let n = 0; n < 5; n += 1) topic.publish(Uint8Array.of(n));
    for (let n = 0; n < 3; n += 1) await events.next();
    const text = await peerMetrics(peer).metrics();
    const found = text.matchAll(/^gossip_topic_(\w+)\{topic="prices"\} (\d+)$/gm);
    expect(Array.from(found, ([, name, value]) => `${name} ${value}`)).toEqual([
      "published_total 5",
      "delivered_total 2",
      "gaps_total 1",
      "missed_total 3",
      "publishers 1",
      "retained_messages 4",
      expect.stringMatching(/^retained_bytes [1-9]/),
    ]);
  });

  test("a peer's Prometheus metrics label the first 100 topics by name, and sum all later topics under _other", async () => {
    const peer = await startPeer();
    const registry = peerMetrics(peer);
    const published = (topic: string) =>
      sampleOf(registry, "gossip_topic_published_total", { topic });
    for (let n = 0; n < 100; n += 1) peer.topic(`t${n}`).publish(Uint8Array.of(n));
    expect(await published("_other")).toBe(0);
    for (const name of ["a", "b"]) peer.topic(name).publish(Uint8Array.of(1));
    expect(await Promise.all(["t99", "a", "_other"].map(published))).toEqual([1, undefined, 2]);
  });

  test("a peer's Prometheus metrics count sent and handled requests by outcome", async () => {
    const peer = await startPeer();
    peer.handle("good", {}, () => 1);
    peer.handle("bad", {}, () => Promise.reject(new Error("no")));
    peer.handle("stuck", {}, () => new Promise(() => {}));
    await Promise.allSettled(
      ["good", "good", "bad", "none"].map((name) => peer.request(peer.address, name, 1)),
    );
    await peer.ask("stuck", 1).return?.();
    expect((await peerMetrics(peer).metrics()).match(/(?<=^gossip_requests_).* [1-9]$/gm)).toEqual([
      'sent_total{outcome="answered"} 2',
      'sent_total{outcome="cancelled"} 1',
      'sent_total{outcome="no-handler"} 1',
      'sent_total{outcome="handler-failed"} 1',
      'handled_total{outcome="answered"} 2',
      'handled_total{outcome="failed"} 1',
    ]);
  });

  test("scraping a peer's metrics twice does not double the gossip_links_opened_total counter", async () => {
    const peer = await startPeer({ seeds: ["127.0.0.1:1"] });
    const registry = peerMetrics(peer);
    await eventually(() => expect(peer.stats().linksOpened).toBeGreaterThan(0));
    await registry.metrics();
    await peer.stop();
    const opened = await sampleOf(registry, "gossip_links_opened_total");
    expect(opened).toBe(peer.stats().linksOpened);
  });

  test("the admin service's /metrics includes the process metrics as well as the peer's", async () => {
    const { admin } = await startAgent();
    const response = await fetch(`${admin.url}/metrics`);
    expect(response.headers.get("content-type")).toMatch(/^text\/plain; version=0\.0\.4/);
    const text = await response.text();
    expect(text).toMatch(/^gossip_members\{status="live"\} 1$/m);
    expect(text).toMatch(/^gossip_event_loop_delay_seconds [\d.e-]+$/m);
    expect(text).toMatch(/^process_cpu_seconds_total [\d.e-]+$/m);
  });

  test("the registry from peerMetrics() can be merged with the client's default metrics", async () => {
    const defaults = new Registry();
    collectDefaultMetrics({ register: defaults });
    const text = await Registry.merge([peerMetrics(await startPeer()), defaults]).metrics();
    expect(text).toMatch(/^gossip_start_time_seconds .*^process_start_time_seconds /ms);
  });

  test("registerPeerMetrics() adds the metrics to the application's registry", async () => {
    const [peer, registry] = [await startPeer(), new Registry()];
    registerPeerMetrics(peer, registry, { eventLoopDelayMs: () => 250 });
    expect(await sampleOf(registry, "gossip_event_loop_delay_seconds")).toBe(0.25);
    expect(() => registerPeerMetrics(peer, {})).toThrow("must be a Registry");
  });

  test("peerMetrics() reports the event-loop delay that the application supplies through eventLoopDelayMs", async () => {
    const registry = peerMetrics(await startPeer(), { eventLoopDelayMs: () => 250 });
    expect(await sampleOf(registry, "gossip_event_loop_delay_seconds")).toBe(0.25);
  });

  test("peerMetrics() reports how long the application's thread was blocked if the peer's failure detector runs in a worker", {
    tags: "slow",
  }, async () => {
    const registry = peerMetrics(await startPeer({ detector: "worker" }), {
      eventLoopDelayMs: () => 0,
    });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_300);
    await eventually(async () => {
      const seconds = await sampleOf(registry, "gossip_event_loop_blocked_seconds_total");
      expect(seconds).toBeGreaterThan(0.2);
    });
  });

  test("the names of a peer's metrics follow the Prometheus conventions", async () => {
    for (const { name, type, help, values } of await allMetrics()) {
      expect(name).toMatch(/^gossip_[a-z]+(_[a-z]+)*$/);
      expect(name.endsWith("_total"), name).toBe(type === "counter");
      expect(name).not.toMatch(/_(ms|milliseconds|kb)(_|$)/);
      expect(help.length, name).toBeGreaterThan(10);
      expect(values.length, name).toBeGreaterThan(0);
    }
    for (const { name, type } of await processMetrics().getMetricsAsJSON()) {
      expect(name.endsWith("_total"), name).toBe(String(type) === "counter");
    }
  });
});

describe("the files in deploy/", () => {
  test("the Grafana dashboard in deploy/ refers only to metrics that exist", async () => {
    const dashboard = JSON.parse(read("deploy/grafana-dashboard.json")) as {
      panels: { title: string; targets: { expr: string }[] }[];
      templating: { list: { query: unknown }[] };
    };
    const names = await allNames();
    const expressions = dashboard.panels.flatMap((panel) => panel.targets.map(({ expr }) => expr));
    expect(expressions.length).toBeGreaterThanOrEqual(dashboard.panels.length);
    for (const text of [...expressions, JSON.stringify(dashboard.templating.list)]) {
      expect(names, text).toEqual(expect.arrayContaining(namesIn(text)));
    }
  });

  test("the alert rules in deploy/ refer only to metrics that exist, and each has a summary and an action", async () => {
    const { groups } = parse(read("deploy/alerts.yaml")) as {
      groups: {
        rules: { alert: string; expr: string; annotations: Record<string, string> }[];
      }[];
    };
    const rules = groups.flatMap((group) => group.rules);
    expect(rules.length).toBeGreaterThan(0);
    const names = await allNames();
    for (const { alert, expr, annotations } of rules) {
      expect(namesIn(expr).length, alert).toBeGreaterThan(0);
      expect(names, alert).toEqual(expect.arrayContaining(namesIn(expr)));
      expect(annotations["summary"]?.length, alert).toBeGreaterThan(10);
      expect(annotations["action"]?.length, alert).toBeGreaterThan(10);
    }
  });
});

async function allMetrics(): Promise<Metric[]> {
  const peer = await startPeer();
  await peer.store("sessions").ready();
  const registry = peerMetrics(peer);
  return (await registry.getMetricsAsJSON()) as unknown as Metric[];
}

/** Returns the names of all metrics, including the series of each histogram. */
async function allNames(): Promise<string[]> {
  const ofProcess = (await processMetrics().getMetricsAsJSON()) as unknown as Metric[];
  const all = [...(await allMetrics()), ...ofProcess, ...REDIS_DEFINITIONS];
  return all.flatMap(({ name, values = [] }) => [
    name,
    ...values.flatMap(({ metricName }) => metricName ?? []),
  ]);
}

function namesIn(expression: string): string[] {
  return expression.match(/\b(gossip|process|nodejs)_\w+/g) ?? [];
}

async function sampleOf(
  registry: Registry,
  name: string,
  labels: Readonly<Record<string, string>> = {},
): Promise<number | undefined> {
  const metrics = (await registry.getMetricsAsJSON()) as unknown as Metric[];
  const metric = metrics.find((found) => found.name === name);
  const isWanted = (found: Readonly<Record<string, unknown>>) =>
    Object.entries(labels).every(([label, value]) => found[label] === value);
  return metric?.values.find((sample) => isWanted(sample.labels))?.value;
}

function read(path: string): string {
  return readFileSync(new URL(path, ROOT), "utf8");
}
