// A cluster of agents, each on its own simulated host. It tracks the metadata that each agent should have, checks that
// all agents agree, and records the membership events that they saw.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, vi } from "vitest";
import {
  EventType,
  type Member,
  MemberStatus,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { FaultAgent } from "./fault-agent.js";
import { type Host, Network } from "./network.js";
import { NETWORK_PREFIX } from "./prerequisites.js";
import { type Removal, Sightings } from "./sightings.js";

/** The time limits for an agent to start, and for all agents to agree after a fault. */
const START_BOUND_MS = 60_000;
const AGREEMENT_BOUND_MS = 90_000;
const POLL_MS = 250;
/** The metadata key that tests update with an increasing number, to check that changes reach all agents. */
const KEY = "round";

/**
 * Settles when the most recently requested cluster has started. Clusters start one after another, because dozens of
 * agents that start at once starve each other of CPU for seconds.
 */
let latestStart: Promise<unknown> = Promise.resolve();

export interface ClusterSetup {
  readonly hosts: number;
  /** The number of hosts that run an agent, counted from the first host. By default, all do. */
  readonly agents?: number;
  /** Returns extra environment variables for the agent on `host`. `flags` does the same for command-line flags. */
  readonly env?: (host: Host, folder: string) => Readonly<Record<string, string>>;
  readonly flags?: (host: Host, folder: string) => readonly string[];
  /** Returns the IP address that the agent on `host` listens on. By default, this is the host's own address. */
  readonly ip?: (host: Host) => string;
  /** Called after the hosts are created and before the agents start. */
  readonly prepare?: (network: Network, folder: string) => Promise<AsyncDisposable | undefined>;
}

/**
 * A cluster of agents on simulated hosts, with helpers to wait for agreement and to assert which members were removed.
 */
export class FaultCluster {
  readonly network: Network;
  readonly sightings = new Sightings();
  readonly folder: string;
  readonly #setup: ClusterSetup;
  readonly #running = new Map<Host, FaultAgent>();
  /** The latest value of the `round` metadata key that each running agent has set. */
  readonly #latestRounds = new Map<Host, string>();
  readonly #prepared: AsyncDisposable | undefined;
  /**
   * The hosts whose event stream has delivered the test's first metadata update, which sets a member's `round` key to
   * 1.
   */
  readonly #streaming = new Set<Host>();
  #rounds = 0;

  private constructor(
    network: Network,
    folder: string,
    setup: ClusterSetup,
    prepared: AsyncDisposable | undefined,
  ) {
    this.network = network;
    this.#prepared = prepared;
    this.folder = folder;
    this.#setup = setup;
  }

  /** Creates the hosts, starts their agents, and waits until all agents have seen a first metadata update. */
  static async start(setup: ClusterSetup): Promise<FaultCluster> {
    const folder = await mkdtemp(join(tmpdir(), `${NETWORK_PREFIX}-`));
    const network = await Network.build(setup.hosts);
    try {
      const prepared = await setup.prepare?.(network, folder);
      const cluster = new FaultCluster(network, folder, setup, prepared);
      const meeting = latestStart.then(() => cluster.#startAndConverge());
      latestStart = meeting.catch(() => undefined);
      await meeting;
      return cluster;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #startAndConverge(): Promise<void> {
    this.sightings.begin("start");
    try {
      const first = this.hosts.slice(0, this.#setup.agents);
      await Promise.all(first.map((host) => this.startAgent(host)));
      await this.agreed();
      await this.update();
      await this.agreed();
      // Each agent's event stream lags behind its member list. Wait until every stream has delivered a metadata update,
      // so that no startup event is still pending.
      await this.until(() => expect(this.#streaming.size).toBe(first.length));
    } catch (cause) {
      await this.#endAgents();
      throw new Error(`the agents did not find each other; their logs: ${this.folder}`, { cause });
    }
  }

  get hosts(): readonly Host[] {
    return this.network.hosts;
  }

  /**
   * The hosts by role. `victim` is the last host, into which most tests inject their fault. `others` are the remaining
   * hosts.
   */
  get roles(): { readonly victim: Host; readonly others: readonly Host[] } {
    return { victim: this.host(this.hosts.length), others: this.hosts.slice(0, -1) };
  }

  /** Returns a host by its number, counting from 1. */
  host(number: number): Host {
    const host = this.hosts[number - 1];
    if (host === undefined) throw new RangeError(`there is no host ${number}`);
    return host;
  }

  /** Returns the agent that runs on `host`, or throws if none does. */
  agent(host: Host): FaultAgent {
    const agent = this.#running.get(host);
    if (agent === undefined) throw new Error(`no agent runs on ${host.name}`);
    return agent;
  }

  /** Starts an agent, and waits until its admin service answers. */
  async startAgent(host: Host): Promise<void> {
    const { env, flags, ip = (at: Host) => at.ip } = this.#setup;
    const agent = new FaultAgent({
      host,
      ip: ip(host),
      // Use the first two hosts as seeds, so that an agent can still join if one seed has failed.
      seeds: this.hosts.slice(0, 2).map((seed) => `${ip(seed)}:7946`),
      folder: this.folder,
      env: env?.(host, this.folder) ?? {},
      flags: [...(flags?.(host, this.folder) ?? []), "--metadata", `${KEY}=0`],
      onEvent: (event) => {
        if (event.member !== undefined && roundOf(event.member) === "1") this.#streaming.add(host);
        this.sightings.add(host.name, event);
      },
    });
    this.#running.set(host, agent);
    this.#latestRounds.set(host, "0");
    agent.start();
    await this.until(async () => void (await agent.members()), START_BOUND_MS);
    agent.follow();
  }

  /** Kills an agent with SIGKILL, so that it cannot announce a leave. */
  async kill(host: Host): Promise<void> {
    const agent = this.agent(host);
    agent.signal("SIGKILL");
    await agent.ended();
    this.#running.delete(host);
    this.#latestRounds.delete(host);
    await agent[Symbol.asyncDispose]();
  }

  /** Kills the last host's agent, waits until all other agents have declared it failed, and starts it again. */
  async restartVictim(): Promise<void> {
    const { victim, others } = this.roles;
    await this.kill(victim);
    await this.seen(EventType.FAILED, victim, others);
    await this.startAgent(victim);
  }

  /**
   * Returns the latest value that the agent on `host` has set for its `round` metadata key, the counter that tests use
   * to track updates.
   */
  latestRoundOf(host: Host): string {
    const said = this.#latestRounds.get(host);
    if (said === undefined) throw new Error(`no agent runs on ${host.name}`);
    return said;
  }

  /**
   * Records `text` as the value that all agents should see in the `round` metadata key of `host`, a counter that tests
   * use to track updates. Use this when the value was not set through `update`.
   */
  notes(host: Host, text: string): void {
    this.#latestRounds.set(host, text);
  }

  /** Changes the metadata of the agents on `hosts`, by setting their `round` key to the next value of a counter. */
  async update(hosts: readonly Host[] = [...this.#running.keys()]): Promise<void> {
    this.#rounds += 1;
    for (const host of hosts) {
      await this.agent(host).setText(KEY, String(this.#rounds));
      this.#latestRounds.set(host, String(this.#rounds));
    }
  }

  /**
   * Waits until the agents on the hosts in `among` have identical member records. Each agent must list exactly the
   * hosts in `seen` as live, with their latest metadata.
   */
  async agreed(
    among: readonly Host[] = [...this.#running.keys()],
    seen: readonly Host[] = among,
    boundMs = AGREEMENT_BOUND_MS,
  ): Promise<void> {
    const expected = seen.map((host) => `${host.name} ${this.#latestRounds.get(host)}`).sort();
    await this.until(async () => {
      const lists = await Promise.all(among.map((host) => this.agent(host).members()));
      for (const list of lists) expect(liveOf(list)).toEqual(expected);
      const [first, ...others] = lists.map(countersOf);
      for (const other of others) expect(other).toEqual(first);
    }, boundMs);
    this.sightings.note(`${nameAll(among, this.hosts)} agree`);
  }

  /** Waits until all running agents agree, and fails after `boundMs`. */
  agreedWithin(boundMs: number): Promise<void> {
    return this.agreed(undefined, undefined, boundMs);
  }

  /**
   * Waits until every host in `by` has reported an event of `type` about the host `of` since the latest call of
   * `sightings.begin`.
   */
  async seen(type: EventType, of: Host, by: readonly Host[]): Promise<void> {
    const expected = by.map(({ name }) => name).sort();
    await this.until(() => expect(this.sightings.seenBy(type, of.name)).toEqual(expected));
  }

  /**
   * Waits until `ms` have passed since the latest call of `sightings.begin`. Tests use this to keep a fault in place
   * for a set duration.
   */
  async lasted(ms: number): Promise<void> {
    await pause(Math.max(0, ms - this.sightings.elapsedMs()));
  }

  /** Retries `assertion` until it passes, and fails after `boundMs`. */
  async until(assertion: () => void | Promise<void>, boundMs = AGREEMENT_BOUND_MS): Promise<void> {
    await vi.waitFor(assertion, { timeout: boundMs, interval: POLL_MS });
  }

  /** Asserts that only hosts in `of` were removed from a member list, and only by hosts in `by`. */
  expectRemovedOnly(of: readonly Host[], by: readonly Host[] = this.hosts): void {
    const isAllowed = (removal: Removal): boolean =>
      of.some(({ name }) => name === removal.of) && by.some(({ name }) => name === removal.by);
    const others = this.sightings.removals().filter((removal) => !isAllowed(removal));
    expect(others).toEqual([]);
  }

  /** Asserts that none of these hosts removed another of these hosts from its member list. */
  expectNoRemovalAmong(hosts: readonly Host[]): void {
    const names = hosts.map(({ name }) => name);
    const isAmong = ({ by, of }: Removal): boolean => names.includes(by) && names.includes(of);
    expect(this.sightings.removals().filter(isAmong)).toEqual([]);
  }

  /**
   * Asserts that no topic message was duplicated or reordered, and that every agent receives new messages from every
   * agent.
   */
  async expectMessages(): Promise<void> {
    const all = Array.from(this.#running, ([{ name }, { traffic }]) => ({
      name,
      traffic,
      latest: traffic.published,
    }));
    await this.until(() => {
      for (const { name, traffic } of all) {
        const unheard = all.filter(
          (other) => (traffic.heard.get(other.traffic.id) ?? 0) <= other.latest,
        );
        expect(
          unheard.map((other) => other.name),
          `unheard at ${name}`,
        ).toEqual([]);
      }
    });
    expect(all.flatMap(({ traffic }) => traffic.faults)).toEqual([]);
    this.sightings.note("all get the messages of all");
  }

  /** Stops all agents and deletes the network. With `keepsLogs`, the logs are kept for debugging a failure. */
  async end({ keepsLogs }: { readonly keepsLogs: boolean }): Promise<void> {
    await this.#endAgents();
    await this.network[Symbol.asyncDispose]();
    if (!keepsLogs) await rm(this.folder, { recursive: true });
  }

  async #endAgents(): Promise<void> {
    for (const agent of this.#running.values()) await agent[Symbol.asyncDispose]();
    await this.#prepared?.[Symbol.asyncDispose]();
  }
}

function nameAll(some: readonly Host[], all: readonly Host[]): string {
  return some.length === all.length ? "all" : some.map(({ name }) => name).join(", ");
}

/**
 * Returns a sorted list with one string for each live member: its name, and the update counter in its `round` metadata
 * key.
 */
function liveOf(members: readonly Member[]): string[] {
  const live = members.filter(({ status }) => status === MemberStatus.LIVE);
  return live.map((member) => `${member.info?.name} ${roundOf(member)}`).sort();
}

function roundOf({ info }: Member): string | undefined {
  const kind = info?.metadata[KEY]?.kind;
  return kind?.case === "text" ? kind.value : undefined;
}

/**
 * Returns one string for each live or dead member, with the record fields that all peers must agree on: address, start
 * time, incarnation, version and status.
 */
function countersOf(members: readonly Member[]): string[] {
  return members
    .map(({ address, startedAt, incarnation, version, status }) =>
      [address, startedAt?.seconds, startedAt?.nanos, incarnation, version, status].join(" "),
    )
    .sort();
}
