// A test network made of Linux namespaces. Each host has one interface, attached to a bridge in a hub namespace. Tests
// can disconnect hosts and filter their packets.

import { NETWORK_PREFIX } from "./prerequisites.js";
import { runCommand } from "./run-command.js";

const INTERFACE = "eth0";
const FILTER = "gossip-faults";
let networks = 0;

/** A simulated host: a network namespace with its own interface. */
export interface Host {
  /** The host's name: h1, h2 and so on. */
  readonly name: string;
  readonly namespace: string;
  readonly ip: string;
}

/** Selects the packets that a host drops, by direction and optionally by remote host. */
export interface Cut {
  readonly direction: "in" | "out";
  /** The remote hosts whose packets are dropped. By default, all are. */
  readonly others?: readonly Host[];
}

/** The hosts of one test, with methods to inject network faults. */
export class Network implements AsyncDisposable {
  readonly hosts: readonly Host[];
  /** The namespace with the bridge that connects all hosts. Programs can run there too. */
  readonly hub: Host;

  private constructor(hub: Host, hosts: readonly Host[]) {
    this.hub = hub;
    this.hosts = hosts;
  }

  /** Creates a network of `count` hosts. */
  static async build(count: number): Promise<Network> {
    networks += 1;
    const namespace = `${NETWORK_PREFIX}-${process.pid}-${networks}`;
    const hub = { name: "hub", namespace, ip: "10.66.0.254" };
    const hosts = Array.from({ length: count }, (_, index) => ({
      name: `h${index + 1}`,
      namespace: `${namespace}-h${index + 1}`,
      ip: `10.66.0.${index + 1}`,
    }));
    const network = new Network(hub, hosts);
    await runCommand("ip", ["-batch", "-"], [hub, ...hosts].map(namespaceOf).map(added).join(""));
    await runCommand("ip", ["-n", namespace, "-batch", "-"], hubCommands(hub, hosts));
    for (const { namespace, ip } of hosts) {
      await runCommand("ip", ["-n", namespace, "-batch", "-"], hostCommands(ip));
      await nft(namespace, `add table inet ${FILTER}`);
    }
    return network;
  }

  /** Disconnects or reconnects a host, by setting its port on the bridge down or up. */
  async setCable(host: Host, state: "up" | "down"): Promise<void> {
    await runCommand("ip", ["-n", this.hub.namespace, "link", "set", portOf(host), state]);
  }

  /** Drops the selected packets of `host` until `heal` is called. */
  async cut(host: Host, { direction, others }: Cut): Promise<void> {
    const side = direction === "in" ? "saddr" : "daddr";
    const ips = others?.map(({ ip }) => ip).join(", ");
    await this.filter(host, direction, `${ips === undefined ? "" : `ip ${side} { ${ips} } `}drop`);
  }

  /** Drops all packets between two groups of hosts until `heal` is called. */
  async split(one: readonly Host[], other: readonly Host[]): Promise<void> {
    for (const host of one) await this.cut(host, { direction: "in", others: other });
    for (const host of other) await this.cut(host, { direction: "in", others: one });
  }

  /** Adds an nftables rule for a host's incoming or outgoing packets. Loopback traffic is exempt. */
  async filter(host: Host, direction: "in" | "out", rule: string): Promise<void> {
    const hook = direction === "in" ? "input" : "output";
    const other = direction === "in" ? "iif" : "oif";
    await nft(
      host.namespace,
      `add chain inet ${FILTER} ${direction} { type filter hook ${hook} priority 0; }
       add rule inet ${FILTER} ${direction} ${other} != lo ${rule}`,
    );
  }

  /** Removes all firewall rules that `cut`, `split` and `filter` added on these hosts. */
  async heal(hosts: readonly Host[] = this.hosts): Promise<void> {
    for (const { namespace } of hosts)
      await nft(namespace, `flush ruleset; add table inet ${FILTER}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const name of [...this.hosts, this.hub].map(namespaceOf)) {
      await runCommand("ip", ["netns", "delete", name]);
    }
  }
}

async function nft(namespace: string, rules: string): Promise<void> {
  await runCommand("ip", ["netns", "exec", namespace, "nft", "-f", "-"], rules);
}

function namespaceOf({ namespace }: Host): string {
  return namespace;
}

function portOf({ name }: Host): string {
  return `to-${name}`;
}

function added(namespace: string): string {
  return `netns add ${namespace}\n`;
}

function hubCommands({ ip }: Host, hosts: readonly Host[]): string {
  const cables = hosts.flatMap((host) => [
    `link add ${portOf(host)} type veth peer name ${INTERFACE} netns ${host.namespace}`,
    `link set ${portOf(host)} master bridge0 up`,
  ]);
  const bridge = ["add bridge0 type bridge", "set bridge0 up"].map((command) => `link ${command}`);
  return [...bridge, ...cables, `addr add ${ip}/24 dev bridge0`, ""].join("\n");
}

function hostCommands(ip: string): string {
  return [
    "link set lo up",
    `addr add ${ip}/24 dev ${INTERFACE}`,
    `link set ${INTERFACE} up`,
    "",
  ].join("\n");
}
