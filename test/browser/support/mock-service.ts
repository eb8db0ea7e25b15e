// The admin service of a mock cluster.

import { setImmediate as nextTurn } from "node:timers/promises";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { ServiceImpl } from "@connectrpc/connect";
import {
  type AdminService,
  type MemberCounts,
  MemberCountsSchema,
  MemberStatus,
  type StepSchema,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { VERSION } from "../../../src/gen/version.js";
import { type Change, type MockCluster, millisOf } from "./mock-cluster.js";
import { mockHistory } from "./mock-figures.js";

const SOME_TIME_AGO_MS = 180_000;
/** How long the mock agent pretends to have been running when the test begins. */
const RAN_FOR_MS = 3_600_000;
/** The round-trip time that `measureRoundTrip` always returns. */
export const MEASURED_MS = 77;

/**
 * Implements only the read calls that the membership views need. The other views and all actions are tested with real
 * peers.
 */
export function mockService(cluster: MockCluster): Partial<ServiceImpl<typeof AdminService>> {
  const startedMs = Date.now() - RAN_FOR_MS;
  return {
    getHealth: () => ({
      joined: true,
      version: VERSION,
      runtime: process.version,
      counts: countsOf(cluster),
      address: cluster.self,
    }),
    diagnose: () => ({
      findings: [...cluster.members.values()]
        .filter(({ status }) => status === MemberStatus.FAILED)
        .map(({ address }) => ({ severity: "warning", address, problem: "it has failed" })),
    }),
    explain: ({ address }) => ({
      member: cluster.members.get(address),
      watchers: cluster.neighboursOf(address),
      steps: stepsOf(cluster, address),
    }),
    listLinks: ({ address }) => {
      const of = address === "" ? cluster.self : address;
      return { address: of, links: linksOf(cluster, of) };
    },
    getStatsHistory: (request) => mockHistory(startedMs, cluster.members.size, request.cursor),
    measureRoundTrip: ({ address }) => {
      cluster.measured.push(address);
      return { roundTrip: millisOf(MEASURED_MS) };
    },
    async *watchMembers(_request, { signal }) {
      const changes = changesOf(cluster, signal);
      const value = { members: [...cluster.members.values()], first: true, last: true };
      yield { kind: { case: "snapshot" as const, value }, cursor: "1" };
      for await (const { member } of changes) {
        yield { kind: { case: "changes" as const, value: { members: [member] } }, cursor: "1" };
      }
    },
    async *watchEvents({ latest }, { signal }) {
      const changes = changesOf(cluster, signal);
      for (const event of latest === 0 ? [] : cluster.events.slice(-latest)) {
        yield { event, cursor: "1" };
      }
      for await (const { event } of changes) yield { event, cursor: "1" };
    },
    async *watchReach(_request, { signal }) {
      for (const { address, status } of cluster.members.values()) {
        await nextTurn();
        if (signal.aborted) return;
        if (status !== MemberStatus.LIVE) continue;
        const reached = cluster.neighboursOf(address).map((to) => ({
          address: to,
          ok: isReached(cluster, address, to),
          roundTrip: millisOf(0.4 + ((address.length * 7 + to.length * 13) % 20) / 10),
        }));
        yield { reach: { address, answered: true, reached } };
      }
    },
  };
}

/** Yields the cluster's changes until `signal` aborts. */
async function* changesOf(cluster: MockCluster, signal: AbortSignal): AsyncGenerator<Change> {
  const waiting: Change[] = [];
  let wake = (): void => {};
  const stop = cluster.watch((change) => {
    waiting.push(change);
    wake();
  });
  signal.addEventListener("abort", () => wake());
  try {
    while (!signal.aborted) {
      yield* waiting.splice(0);
      if (waiting.length > 0 || signal.aborted) continue;
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  } finally {
    stop();
  }
}

function isReached(cluster: MockCluster, from: string, to: string): boolean {
  const status = cluster.members.get(to)?.status;
  return status === MemberStatus.LIVE && !cluster.cuts.has(`${from} ${to}`);
}

function linksOf(cluster: MockCluster, address: string) {
  return cluster.neighboursOf(address).map((to, index) => ({
    address: to,
    outbound: index % 2 === 0,
    neighbour: true,
    roundTrip: millisOf(0.5 + index / 4),
    silentFor: millisOf(100 * index + 20),
  }));
}

function stepsOf(cluster: MockCluster, address: string): MessageInitShape<typeof StepSchema>[] {
  const [first, second] = cluster.neighboursOf(address);
  const at = (index: number) => timestampFromMs(Date.now() - SOME_TIME_AGO_MS + index * 260);
  return [
    { at: at(0), type: "probe-missed", text: "it did not answer our probe in time", other: "" },
    { at: at(2), type: "suspected", text: "we began to suspect it: silence", other: "" },
    { at: at(2), type: "asked", text: `we asked ${first} whether it answers`, other: first ?? "" },
    {
      at: at(3),
      type: "indirect-result",
      text: `${second} found it answering`,
      other: second ?? "",
    },
    { at: at(4), type: "cleared", text: "we no longer suspect it: it answers", other: "" },
  ];
}

function countsOf(cluster: MockCluster): MemberCounts {
  const counts = create(MemberCountsSchema);
  for (const { status } of cluster.members.values()) {
    if (status === MemberStatus.LIVE) counts.live++;
    if (status === MemberStatus.SUSPECTED) counts.suspected++;
    if (status === MemberStatus.FAILED) counts.failed++;
    if (status === MemberStatus.LEFT) counts.left++;
  }
  return counts;
}
