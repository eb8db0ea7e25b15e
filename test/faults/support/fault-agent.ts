// Runs the built `gossip agent` command on its own simulated host. The test reaches the agent's admin service through a
// Unix socket, which network faults do not affect.

import { closeSync, openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Client, createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import {
  AdminService,
  type Event,
  type Member,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { type Child, start, startNode } from "../../support/child.js";
import type { Host } from "./network.js";
import { TopicTraffic } from "./topic-traffic.js";

const MAIN = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
const ADMIN = "127.0.0.1:7980";
/** The number of past events to replay when the test starts to watch an agent's events. */
const EVENTS_BEFORE = 1_000;
const ASK_TIMEOUT_MS = 30_000;

export interface AgentSetup {
  readonly host: Host;
  /** The IP address that the agent listens on and that other agents dial. */
  readonly ip: string;
  readonly seeds: readonly string[];
  /** The folder for the agent's log file and Unix socket. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
  readonly onEvent: (event: Event) => void;
}

export class FaultAgent implements AsyncDisposable {
  readonly traffic: TopicTraffic = new TopicTraffic();
  readonly client: Client<typeof AdminService>;
  readonly #setup: AgentSetup;
  readonly #socket: string;
  readonly #log: string;
  readonly #reading = new AbortController();
  #process: Child | undefined;
  #socketProxy: Child | undefined;

  constructor(setup: AgentSetup) {
    this.#setup = setup;
    this.#socket = join(setup.folder, `${setup.host.name}.sock`);
    this.#log = join(setup.folder, `${setup.host.name}.log`);
    const nodeOptions = { socketPath: this.#socket };
    this.client = createClient(
      AdminService,
      createConnectTransport({ baseUrl: "http://localhost", httpVersion: "1.1", nodeOptions }),
    );
  }

  /** Starts the agent's process, without waiting for its admin service to be ready. */
  start(): void {
    const { host, ip, seeds, env, flags } = this.#setup;
    const log = openSync(this.#log, "a");
    const settings = ["--listen", `${ip}:7946`, "--admin", ADMIN, "--name", host.name];
    const dialled = seeds.flatMap((seed) => ["--seed", seed]);
    const { namespace } = host;
    const argv = [MAIN, "agent", "--log-format", "json", ...settings, ...dialled, ...flags];
    this.#process = startNode(argv, { namespace, env, stdio: ["ignore", log, log] });
    closeSync(log);
    const ends = [`UNIX-LISTEN:${this.#socket},fork,unlink-early`, `TCP:${ADMIN}`];
    this.#socketProxy = start("socat", ends, { namespace, stdio: ["ignore", "ignore", "ignore"] });
  }

  /** Streams the agent's events to `onEvent` and generates topic traffic, until the agent exits. */
  follow(): void {
    const { onEvent } = this.#setup;
    const read = async (): Promise<void> => {
      const { signal } = this.#reading;
      const events = this.client.watchEvents({ cursor: "", latest: EVENTS_BEFORE }, { signal });
      for await (const { event } of events) if (event !== undefined) onEvent(event);
    };
    // The stream is expected to fail when a test kills the agent.
    read().catch(() => undefined);
    this.traffic.start(this.client, this.#reading.signal);
  }

  signal(name: NodeJS.Signals): void {
    this.#process?.kill(name);
  }

  /** Resolves when the process has exited. */
  async ended(): Promise<void> {
    await this.#process?.ended;
  }

  /** Returns the agent's member list, including dead members. */
  async members(): Promise<readonly Member[]> {
    return (await this.client.listMembers({}, { timeoutMs: ASK_TIMEOUT_MS })).members;
  }

  /** Returns the agent's log, including the output of earlier agent processes on this host. */
  log(): Promise<string> {
    return readFile(this.#log, "utf8");
  }

  /** Sets one key of the agent's metadata to a text value. */
  async setText(key: string, text: string): Promise<void> {
    const metadata = { [key]: { kind: { case: "text" as const, value: text } } };
    await this.client.setInfo({ metadata }, { timeoutMs: ASK_TIMEOUT_MS });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#reading.abort();
    this.#socketProxy?.kill("SIGKILL");
    this.signal("SIGKILL");
    await this.ended();
  }
}
