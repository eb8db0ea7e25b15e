// A host runs out of ephemeral ports, so its agent cannot open connections. That agent must not declare other members
// failed, and the other members must still be able to reach it.

import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { type Child, LOADER, startNode } from "../support/child.js";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";
import type { Host } from "./support/network.js";
import { runCommand } from "./support/run-command.js";

const HOLDER = fileURLToPath(new URL("support/port-holder.ts", import.meta.url));
/** A small port range outside the usual ephemeral range, so that no existing connection uses one of its ports. */
const RANGE = [20_000, 20_031] as const;
const USUAL_RANGE = [32_768, 60_999] as const;
const PORT = 7_946;
const FAULT_MS = 20_000;

faultTest(
  "no member is removed when host h6 loses its connections and has no ephemeral port for opening new ones",
  {},
  async (cluster) => {
    const { victim, others } = cluster.roles;
    // Wait for the victim's links. A peer opens only one link per second, so some links are still missing when the
    // member lists first agree.
    await cluster.until(async () =>
      expect((await linksOf(victim)).length).toBeGreaterThanOrEqual(5),
    );
    cluster.sightings.begin("all ports of h6 are taken");
    const holder = await takeAllPorts(victim);
    try {
      await expect(dialFrom(victim, cluster.host(1))).rejects.toThrow(/EADDRNOTAVAIL/);
      cluster.sightings.begin("its links are reset");
      await resetLinks(cluster, victim);
      await cluster.update(others);
      await cluster.agreed(others, cluster.hosts);
      await cluster.lasted(FAULT_MS);
      await cluster.agreed(others, cluster.hosts);
      await expect(dialFrom(victim, cluster.host(1))).rejects.toThrow(/EADDRNOTAVAIL/);
    } finally {
      holder.kill("SIGKILL");
    }
    cluster.sightings.begin("ports are free again");
    await setPortRange(victim, USUAL_RANGE);
    await cluster.update();
    await cluster.agreed();
    cluster.expectRemovedOnly([]);
  },
);

async function takeAllPorts(host: Host): Promise<Child> {
  const argv = [...LOADER, HOLDER, ...RANGE.map(String)];
  const child = startNode(argv, { namespace: host.namespace });
  await child.lines.next();
  await setPortRange(host, RANGE);
  return child;
}

async function setPortRange({ namespace }: Host, range: readonly number[]): Promise<void> {
  const setting = `net.ipv4.ip_local_port_range=${range.join(" ")}`;
  await runCommand("ip", ["netns", "exec", namespace, "sysctl", "-w", setting]);
}

/** Opens a TCP connection from a separate process on the host. */
async function dialFrom({ namespace }: Host, to: Host): Promise<void> {
  const program = `require("net").connect(${PORT}, "${to.ip}", () => process.exit(0))`;
  await runCommand("ip", ["netns", "exec", namespace, process.execPath, "--eval", program]);
}

/** Makes the firewall reset the host's existing links in both directions. New connections are not affected. */
async function resetLinks({ network }: FaultCluster, host: Host): Promise<void> {
  const pairs = await linksOf(host);
  // Identify each connection by its ephemeral port: the local port if the host dialled it, and the remote port
  // otherwise.
  const own = pairs.filter(({ remote }) => remote === PORT).map(({ local }) => local);
  const theirs = pairs.filter(({ local }) => local === PORT).map(({ remote }) => remote);
  expect(pairs).not.toEqual([]);
  for (const [direction, ours, other] of [
    ["in", "dport", "sport"],
    ["out", "sport", "dport"],
  ] as const) {
    if (own.length > 0) await network.filter(host, direction, `tcp ${ours} { ${own} } ${RESET}`);
    if (theirs.length > 0) {
      await network.filter(host, direction, `tcp ${other} { ${theirs} } ${RESET}`);
    }
  }
}

/**
 * Answers every packet with a TCP reset. Reset packets themselves are exempt, because otherwise no reset would ever
 * arrive.
 */
const RESET = "tcp flags & rst == 0 reject with tcp reset";

interface Ports {
  readonly local: number;
  readonly remote: number;
}

async function linksOf({ namespace }: Host): Promise<Ports[]> {
  const list = ["netns", "exec", namespace, "ss", "-Htn", "state", "established"];
  const pairs = (await runCommand("ip", list)).trim().split("\n").map(portsOf);
  return pairs.filter(({ local, remote }) => local === PORT || remote === PORT);
}

function portsOf(line: string): Ports {
  const [local = 0, remote = 0] = Array.from(line.matchAll(/:(\d+)(?=\s|$)/g), ([, port]) =>
    Number(port),
  );
  return { local, remote };
}
