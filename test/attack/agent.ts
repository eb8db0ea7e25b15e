// A child process that runs honest peers, and reports their resource use and member lists on request. Its arguments are
// the number of peers and an optional seed address.

import { monitorEventLoopDelay } from "node:perf_hooks";
import { Peer } from "gossip";
import { startAdmin } from "gossip/admin";
import type { AgentReport, AgentRequest } from "./messages.js";

const [count = "1", seed] = process.argv.slice(2);
const RESOLUTION_MS = 10;
const peers = await Promise.all(
  Array.from({ length: Number(count) }, (_, index) =>
    Peer.start({
      address: "127.0.0.1:0",
      info: { name: `honest-${index}` },
      seeds: seed === undefined ? [] : [seed],
    }),
  ),
);
const [first] = peers;
if (first === undefined) throw new Error("at least one");
const admin = await startAdmin(first, { address: "127.0.0.1:0" });
const delay = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
delay.enable();

function sendReport(report: AgentReport): void {
  process.send?.(report);
}

function reportSample(): void {
  const { user, system } = process.cpuUsage();
  const { rss, heapUsed, external } = process.memoryUsage();
  const { links, rejected } = first.stats();
  sendReport({
    type: "seen",
    residentBytes: rss,
    heapBytes: heapUsed + external,
    links,
    tooFast: rejected["caller-too-fast"],
    cpuMs: (user + system) / 1_000,
    delayMs: Math.max(0, delay.percentile(99) / 1e6 - RESOLUTION_MS),
    peers: peers.map((peer) => ({
      address: peer.address,
      listed: [...peer.members().keys()],
      late: peer
        .links()
        .filter(({ isLatestProbeTimely }) => isLatestProbeTimely === false)
        .map(({ address }) => address),
    })),
  });
}

process.on("message", (request: AgentRequest) => {
  if (request === "settle") {
    globalThis.gc?.();
    delay.reset();
  }
  reportSample();
});
process.on("disconnect", () => process.exit());
sendReport({
  type: "started",
  addresses: peers.map(({ address }) => address),
  admin: admin.address,
});
