// A child process that runs one member of a cluster that is being upgraded. It continuously updates its metadata,
// publishes messages and answers requests.

import { monitorEventLoopDelay } from "node:perf_hooks";
import type * as Gossip from "gossip";
import { serve } from "../support/child.js";

/**
 * What one member has observed of the cluster. Other members are keyed by name, because the test never reuses a name.
 */
export interface View {
  /**
   * This member's current counter value. The member writes every second value to its metadata, and publishes every
   * value.
   */
  readonly tick: number;
  /** For each listed member's name, the latest counter value (`tick`) seen in that member's metadata. */
  readonly listed: Record<string, number>;
  /** For each publisher's name, the latest counter value (`tick`) received from it on the topic. */
  readonly received: Record<string, number>;
  /** The reason given for each member that was reported as failed. */
  readonly failed: Record<string, string>;
  /** Describes each message that was duplicated, reordered, or lost without a gap event. */
  readonly faults: string[];
}

const TICK_MS = 300;

const delay = monitorEventLoopDelay({ resolution: 100 });
delay.enable();
const [url = "", json = ""] = process.argv.slice(2);
const { Peer }: typeof Gossip = await import(url);
const peer = await Peer.start(JSON.parse(json));
const { name } = peer.info;
const topic = peer.topic("ticks");
const received: View["received"] = {};
const failed: View["failed"] = {};
const faults: string[] = [];
let tick = 0;

const traffic = setInterval(() => {
  tick += 1;
  if (tick % 2 === 0) peer.updateInfo({ name, metadata: { tick: String(tick) } });
  topic.publish(Buffer.from(`${name} ${tick}`));
}, TICK_MS);
peer.handle("name", {}, () => Buffer.from(name));

serve({
  address: () => peer.address,
  load: () => {
    const { user, system } = process.cpuUsage();
    const share = Math.round((user + system) / 10_000 / process.uptime());
    return `${name} at ${peer.address}: ${share} % CPU, stalled ${Math.round(delay.max / 1e6)} ms`;
  },
  view: (): View => {
    const infos = Array.from(peer.members().values(), ({ info }) => info);
    const listed = Object.fromEntries(
      infos.map((info) => [info.name, Number(info.metadata?.["tick"] ?? 0)]),
    );
    return { tick, listed, received, failed, faults };
  },
  askName: async (address: string) =>
    Buffer.from((await peer.request(address, "name")) as Uint8Array).toString(),
  leave: () => {
    clearInterval(traffic);
    return peer.leave();
  },
});
await Promise.all([watchMembers(), readTopic()]);

async function watchMembers(): Promise<void> {
  for await (const event of peer.events()) {
    if (event.type === "member-failed") failed[event.member.info.name] = event.reason;
  }
}

async function readTopic(): Promise<void> {
  const gaps = new Set<string>();
  for await (const event of topic.subscribe()) {
    if (event.type === "gap") gaps.add(event.from);
    if (event.type !== "message") continue;
    const [from = "", number] = Buffer.from(event.value).toString().split(" ");
    const step = Number(number) - (received[from] ?? Number(number) - 1);
    const hadGap = gaps.delete(event.from);
    if (step < 1 || (step > 1 && !hadGap)) {
      faults.push(`${name} got ${number} of ${from} after ${received[from]}`);
    }
    received[from] = Number(number);
  }
}
