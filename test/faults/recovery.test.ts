// Recovery from repeated faults and broken paths: healthy members stay listed, requests run once, and warnings name
// the cause.

import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { EventType } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { startNode } from "../support/child.js";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";
import { type Host, Network } from "./support/network.js";
import { RequestTracker } from "./support/request-account.js";
import { runCommand } from "./support/run-command.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
/**
 * The time limit for a member to rejoin. It is far longer than a normal rejoin, but shorter than the rejoin backoff for
 * a member that has failed four times. So the test fails if that backoff is applied.
 */
const RETURN_BOUND_MS = 30_000;
const PODS = 40;

/** A program that starts peers five at a time, like short-lived pods, and stops each without announcing a leave. */
const SHORT_LIVED_PODS = `
  const [ip, seed] = process.argv.slice(1);
  for (let first = 8000; first < 8000 + ${PODS}; first += 5) {
    const start = (port) => Peer.start({ address: ip + ":" + port, seeds: [seed] });
    const pods = await Promise.all([0, 1, 2, 3, 4].map((step) => start(first + step)));
    await Promise.all(pods.map((pod) => pod.ready({ timeoutMs: 90_000 })));
    await Promise.all(pods.map((pod) => pod.stop()));
  }`;

/**
 * A program for an application's only replica. The DNS name of its seed first resolves to the replica's own address.
 * After the replica is ready, the name also resolves to a second peer.
 */
const SOLE_REPLICA = `
  const ips = process.argv.slice(1);
  let replicas = ips.slice(0, 1);
  const lookup = async () => replicas;
  const peer = await Peer.start({ address: ips[0] + ":7946", seeds: ["app:7946"], ready: "auto", lookup });
  await peer.ready({ timeoutMs: 60_000 });
  console.log("ready among", peer.members().size);
  replicas = ips;
  await peer.waitFor((members) => members.size === 2, { timeoutMs: 60_000 });
  console.log("found the other");`;

faultTest(
  "the path to h4 drops packets above 1,400 bytes: an agent warns about the packet size, and no member other than h4 is removed",
  { hosts: 4 },
  async (cluster) => {
    const { victim, others } = cluster.roles;
    cluster.sightings.begin("large packets dropped");
    await cluster.network.filter(victim, "in", "ip length > 1400 drop");
    const value = { kind: { case: "data", value: randomBytes(3_000) } } as const;
    await cluster.agent(cluster.host(1)).client.publish({ topic: "large", value });
    // Either end of the blocked link may detect the lost packets, so check the warnings of all hosts.
    await cluster.until(async () =>
      expect(await warningsAt(cluster, cluster.hosts)).toContain("packet size"),
    );
    cluster.sightings.note("warned");
    await heal(cluster);
    cluster.expectRemovedOnly([victim], others);
  },
);

faultTest(
  "a split into halves, three times: the cluster merges each time, and each half keeps its own members",
  {},
  async (cluster) => {
    const halves = [cluster.hosts.slice(0, 3), cluster.hosts.slice(3)] as const;
    for (let round = 0; round < 3; round += 1) {
      await split(cluster, ...halves);
      await heal(cluster);
    }
    for (const half of halves) cluster.expectNoRemovalAmong(half);
  },
);

faultTest(
  `two live members find each other again after a network split heals, even though ${PODS} short-lived pods have left many dead members in their lists`,
  { hosts: 4 },
  async (cluster) => {
    const [one, other] = [cluster.host(3), cluster.host(4)];
    // The pods cause hundreds of membership events, which would flood the printed report. So `sightings.begin` is not
    // called here: the events then count as part of the cluster's start, which the report omits.
    await using pods = run(cluster.host(1), SHORT_LIVED_PODS, cluster.host(1).ip, `${one.ip}:7946`);
    expect(await pods.ended).toMatchObject({ code: 0 });
    for (const seed of cluster.hosts.slice(0, 2)) await cluster.kill(seed);
    await cluster.agreed();
    expect((await cluster.agent(one).members()).length).toBeGreaterThan(PODS / 2);
    await split(cluster, [one], [other]);
    await heal(cluster);
  },
);

faultTest(
  "h5 stalls four times, then h4 and h5 have long turns (repeated SIGSTOP pauses): the paused members rejoin within 30 s, and no other member is removed",
  { hosts: 5 },
  async (cluster) => {
    const { victim, others } = cluster.roles;
    for (let round = 0; round < 4; round += 1) {
      cluster.sightings.begin("h5 stopped");
      cluster.agent(victim).signal("SIGSTOP");
      await cluster.seen(EventType.FAILED, victim, others);
      cluster.sightings.begin("h5 goes on");
      cluster.agent(victim).signal("SIGCONT");
      await cluster.agreedWithin(RETURN_BOUND_MS);
    }
    cluster.expectRemovedOnly([victim], others);

    const busy = cluster.hosts.slice(3);
    cluster.sightings.begin("long turns");
    for (const turnMs of [6_000, 2_000, 6_000, 4_000]) {
      for (const host of busy) cluster.agent(host).signal("SIGSTOP");
      await pause(turnMs);
      for (const host of busy) cluster.agent(host).signal("SIGCONT");
      await pause(500);
    }
    cluster.sightings.begin("the load ends");
    await cluster.agreedWithin(RETURN_BOUND_MS);
    cluster.expectRemovedOnly(busy);
  },
);

faultTest(
  "a firewall forgets connections, then cuts h3 from h4: every request runs exactly once and no member is removed, despite silently dropped connections and two hosts that cannot reach each other",
  // Every agent must redial within about a second, which it may miss while the other clusters start.
  { hosts: 4, concurrent: false },
  async (cluster) => {
    const requests = await RequestTracker.open(cluster);
    await requests.exchange(cluster.hosts);
    cluster.sightings.begin("connections forgotten");
    await Promise.all(cluster.hosts.map((host) => forgetConnections(cluster, host)));
    await requests.exchange(cluster.hosts);
    cluster.sightings.note("requests answered");
    await cluster.agreed();

    const [one, other] = [cluster.host(3), cluster.host(4)];
    cluster.sightings.begin("pair cut");
    await cluster.network.split([one], [other]);
    await requests.exchange([one, other]);
    cluster.sightings.note("requests answered");
    const warning = `${one.ip}:7946 cannot reach ${other.ip}:7946`;
    await cluster.until(async () => expect(await warningsAt(cluster, [one])).toContain(warning));
    cluster.sightings.note("warned");
    await heal(cluster);
    await requests.exchange(cluster.hosts);
    requests.expectEachRanOnce();
    cluster.expectRemovedOnly([]);
  },
);

test.concurrent("a sole replica whose seed name resolves to itself gets ready, and keeps looking up the name in DNS until it finds a second peer", async () => {
  await using network = await Network.build(2);
  const [sole, later] = network.hosts as [Host, Host];
  await using _other = run(later, `await Peer.start({ address: "${later.ip}:7946" });`);
  await using replica = run(sole, SOLE_REPLICA, sole.ip, later.ip);
  expect(await replica.lines.next()).toBe("ready among 1");
  expect(await replica.lines.next()).toBe("found the other");
}, 180_000);

/** Runs `program` in a new Node.js process on the given host, with `Peer` imported from the built package. */
function run({ namespace }: Host, program: string, ...argv: string[]) {
  const source = `import { Peer } from "gossip"; ${program}`;
  return startNode(["--input-type=module", "--eval", source, ...argv], { namespace, cwd: ROOT });
}

/** Splits the network, and waits until each side has declared the other failed. */
async function split(cluster: FaultCluster, one: readonly Host[], other: readonly Host[]) {
  cluster.sightings.begin("split");
  await cluster.network.split(one, other);
  for (const host of one) await cluster.seen(EventType.FAILED, host, other);
  for (const host of other) await cluster.seen(EventType.FAILED, host, one);
  await cluster.agreed(one);
  await cluster.agreed(other);
}

async function heal(cluster: FaultCluster): Promise<void> {
  cluster.sightings.begin("healed");
  await cluster.network.heal();
  await cluster.agreed();
}

async function warningsAt(cluster: FaultCluster, hosts: readonly Host[]): Promise<string> {
  const answers = await Promise.all(hosts.map((host) => cluster.agent(host).client.getHealth({})));
  return answers.flatMap(({ warnings }) => warnings).join("\n");
}

/**
 * Imitates a stateful firewall that has lost its connection table: drops all packets of the existing connections that
 * this host opened. New connections pass.
 */
async function forgetConnections({ network }: FaultCluster, host: Host): Promise<void> {
  const list = ["-N", host.namespace, "-Htn", "state", "established", "dport", "=", ":7946"];
  const ports = (await runCommand("ss", list)).match(/(?<=:)\d{5}/g)?.join(", ");
  if (ports === undefined) return;
  await network.filter(host, "in", `tcp dport { ${ports} } drop`);
  await network.filter(host, "out", `tcp sport { ${ports} } drop`);
}
