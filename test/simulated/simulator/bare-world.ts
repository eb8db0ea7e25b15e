// Simulated hosts, a network and virtual time without any peers, for testing these parts of the simulator on their own.

import type { Costs } from "../../../src/simulator/world/costs.js";
import { Host } from "../../../src/simulator/world/host.js";
import { Network, type NetworkOptions } from "../../../src/simulator/world/network.js";
import { seededRandom } from "../../../src/simulator/world/random.js";
import { Schedule } from "../../../src/simulator/world/schedule.js";
import {
  SimTransport,
  type SimWorld,
  type StepKind,
} from "../../../src/simulator/world/sim-transport.js";
import type { CallHandler, LinkService } from "../../../src/transport/transport.js";

/** All CPU and byte costs are zero, so that measured times come only from the network. */
const NO_COSTS: Costs = {
  dialMs: 0,
  acceptMs: 0,
  callMs: 0,
  serveMs: 0,
  sendMessageMs: 0,
  answerMessageMs: 0,
  receiveMessageMs: 0,
  frameSendMs: 0,
  frameReceiveMs: 0,
  portProbeMs: 0,
  kilobyteMs: 0,
  dialBytes: 0,
  callBytes: 0,
  messageBytes: 0,
};

/** Network options with a fixed one-way latency of 10 ms. */
export const TEN_MS: NetworkOptions = { latency: { oneWayMs: 10, jitterMs: 0 } };

export interface BareWorldOptions {
  readonly network?: NetworkOptions;
  readonly costs?: Partial<Costs>;
  readonly seed?: number;
}

/** Virtual time with hosts and a network, and no peers. */
export class BareWorld {
  readonly schedule = new Schedule();
  readonly network: Network;
  /** The simulation events that the transports have reported, each with its kind, host and virtual time. */
  readonly steps: { kind: StepKind; host: Host; atMs: number }[] = [];
  readonly world: SimWorld;
  readonly #hosts: Host[] = [];
  readonly #handlers = new Map<Host, CallHandler>();
  readonly #linkServices = new Map<Host, LinkService>();

  constructor({ network = TEN_MS, costs = {}, seed = 1 }: BareWorldOptions = {}) {
    this.network = new Network(network, seededRandom(seed));
    this.world = {
      schedule: this.schedule,
      network: this.network,
      costs: { ...NO_COSTS, ...costs },
      hostAt: (address) => this.#hosts.find((host) => host.address === address),
      handlerOf: (host) => this.#handlers.get(host),
      linkServiceOf: (host) => this.#linkServices.get(host),
      onStep: (kind, host) => this.steps.push({ kind, host, atMs: this.nowMs }),
    };
  }

  get nowMs(): number {
    return this.schedule.nowMs;
  }

  /** Adds a host with a running process. */
  host(zone = "zone"): Host {
    const host = new Host(this.#hosts.length, zone, this.schedule);
    host.startProcess();
    this.#hosts.push(host);
    return host;
  }

  /** Adds a host whose process answers calls with `handler`. */
  server(handler: CallHandler): Host {
    const host = this.host();
    this.#handlers.set(host, handler);
    return host;
  }

  /** Adds a host whose process accepts links with `onLink`. */
  linkServer(onLink: LinkService["onLink"]): Host {
    const host = this.host();
    this.#linkServices.set(host, { method: "/test.Links/Open", onLink });
    return host;
  }

  transport(host: Host, maxConnections = 64): SimTransport {
    return new SimTransport(this.world, host, maxConnections);
  }

  /** Crashes a host's process, which resets its inbound connections. */
  crash(host: Host): void {
    for (const connection of host.inbound) connection.resetFromFarEnd("reset");
    host.inbound.clear();
    host.endProcess();
  }

  /** Advances virtual time by `durationMs`. */
  advance(durationMs: number): void {
    this.advanceTo(this.nowMs + durationMs);
  }

  /** Advances virtual time to `endMs`. */
  advanceTo(endMs: number): void {
    this.schedule.runUntil(endMs);
  }
}

/** Records labelled events with their virtual time. */
export class Notes {
  readonly all: (readonly [atMs: number, what: string])[] = [];
  readonly #world: BareWorld;

  constructor(world: BareWorld) {
    this.#world = world;
  }

  /** Returns a callback that records `what` each time it is called. */
  noting(what: string): () => void {
    return () => this.note(what);
  }

  note(what: string): void {
    this.all.push([Math.round(this.#world.nowMs * 1_000) / 1_000, what]);
  }
}
