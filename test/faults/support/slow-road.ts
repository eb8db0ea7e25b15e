// Adds latency to the test network without needing netem in the kernel. Each host gets a second interface, a TUN
// device. The device's packets are tunnelled over UDP to a relay process in the bridge's namespace, which delays them.

import { fileURLToPath } from "node:url";
import { vi } from "vitest";
import { type Child, LOADER, start } from "../../support/child.js";
import type { Host, Network } from "./network.js";
import { runCommand } from "./run-command.js";

const RELAY = fileURLToPath(new URL("relay.ts", import.meta.url));
/** The UDP port of the relay and of each host's tunnel endpoint. */
export const ROAD_PORT = 9_000;
/** Small enough that a tunnelled packet and its outer headers fit into one Ethernet frame. */
const TUN_MTU = 1_400;
const READY_BOUND_MS = 30_000;

/** Returns a host's address on the delayed network. */
export function slowIp({ ip }: Host): string {
  return ip.replace("10.66.", "10.67.");
}

/** The processes of the delayed network: the relay, and one tunnel endpoint for each host. */
export class DelayedNetwork implements AsyncDisposable {
  readonly #processes: Child[] = [];

  /** Connects all hosts through a relay process that delays each packet by `delayMs`. */
  static async build({ hosts, hub }: Network, delayMs: number): Promise<DelayedNetwork> {
    const road = new DelayedNetwork();
    try {
      await road.#build(hosts, hub, delayMs);
      return road;
    } catch (error) {
      await road[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #build(hosts: readonly Host[], hub: Host, delayMs: number): Promise<void> {
    const relay = [...LOADER, RELAY, String(ROAD_PORT), String(delayMs)];
    this.#run(hub, process.execPath, relay);
    for (const host of hosts) {
      const tun = `TUN:${slowIp(host)}/24,iff-up,iff-no-pi,tun-name=slow0`;
      this.#run(host, "socat", [
        tun,
        `UDP-DATAGRAM:${hub.ip}:${ROAD_PORT},bind=${host.ip}:${ROAD_PORT}`,
      ]);
    }
    const shrink = ({ namespace }: Host): Promise<string> =>
      runCommand("ip", ["-n", namespace, "link", "set", "slow0", "mtu", String(TUN_MTU)]);
    await vi.waitFor(() => Promise.all(hosts.map(shrink)), {
      timeout: READY_BOUND_MS,
      interval: 100,
    });
  }

  #run({ namespace }: Host, program: string, argv: readonly string[]): Child {
    const child = start(program, argv, { namespace });
    this.#processes.push(child);
    return child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map((child) => child.stop()));
  }
}
