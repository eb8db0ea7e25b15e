// One agent of the demo: a child process, whose admin service reports its live and dead members.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { GossipError } from "gossip/internal/peer.js";
import type { Member } from "../../gen/gossip/admin/v1/admin_pb.js";
import { MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";
import { follow } from "../common/admin-client.js";
import { valueText } from "../output/member-table.js";
import { startAnswering } from "./demo-messages.js";

/** Relative to this file's place in the build; see scripts/build/code.ts. */
const MAIN = fileURLToPath(new URL("../cli/main.js", import.meta.url));
const STATUSES: ReadonlyMap<MemberStatus, DemoMember["status"]> = new Map([
  [MemberStatus.LIVE, "live"],
  [MemberStatus.SUSPECTED, "live"],
  [MemberStatus.FAILED, "failed"],
  [MemberStatus.LEFT, "left"],
]);
const PING_PERIOD = "200ms";
/** Startup takes half a second on an idle machine; this allows for a busy one. */
const START_TIMEOUT_MS = 60_000;

/** The log line that shows that the agent has started. */
interface LogLine {
  readonly address: string;
  readonly admin?: string;
}

/** A member as one agent sees it. */
export interface DemoMember {
  readonly status: "live" | "failed" | "left";
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** The settings of a demo agent. */
export interface DemoAgentSetup {
  readonly name: string;
  readonly listen: string;
  readonly admin: string;
  readonly seeds: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
  /** Called when the agent reports a change, and when it exits. */
  readonly onChange: () => void;
}

/** Controls and observes one agent process. */
export class DemoAgent {
  readonly name: string;
  /** Resolves once the agent and its dashboard listen; rejects if it cannot start. */
  readonly started: Promise<void>;
  readonly #child: ChildProcessByStdio<null, Readable, Readable>;
  /** Resolves when its process has ended. */
  readonly ended: Promise<void>;
  /** The members that it lists, itself included, by address. */
  readonly members = new Map<string, DemoMember>();
  readonly #onChange: () => void;
  /** The peer's advertised address. */
  address = "";
  /** The `host:port` of its admin service and dashboard. */
  admin = "";
  #lastWords = "";
  #answering: Promise<void> | undefined;

  constructor(setup: DemoAgentSetup) {
    this.name = setup.name;
    this.#onChange = setup.onChange;
    this.#child = spawn(process.execPath, [MAIN, "agent", ...flagsOf(setup)], {
      stdio: ["ignore", "pipe", "pipe"],
      env: ownEnvironment(),
    });
    this.ended = new Promise((resolve) => {
      this.#child.once("close", () => resolve());
    });
    this.#child.once("exit", this.#onChange);
    createInterface({ input: this.#child.stderr }).on("line", (line) => {
      this.#lastWords = line;
    });
    this.started = new Promise((resolve, reject) => this.#follow(resolve, reject));
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Makes it answer the demo's question with its name, until it ends. */
  startAnswering(): Promise<void> {
    this.#answering ??= startAnswering({ admin: this.admin, timeout: START_TIMEOUT_MS }, this.name);
    return this.#answering;
  }

  /** Kills the process without a leave. */
  kill(): void {
    this.#child.kill("SIGKILL");
  }

  /** Asks the agent to leave, and waits until it exits. */
  async leave(): Promise<void> {
    this.#child.kill("SIGTERM");
    await this.ended;
  }

  /** Reads the agent's log. The agent has started once its admin service has. */
  #follow(resolve: () => void, reject: (error: GossipError) => void): void {
    const fail = (what: string): void => {
      this.kill();
      const words = this.#lastWords === "" ? "" : `: ${this.#lastWords}`;
      reject(new GossipError("LISTEN_FAILED", `the agent ${this.name} ${what}${words}`));
    };
    const inTime = `did not start within ${START_TIMEOUT_MS / 1_000} s; is this machine very busy?`;
    const timer = setTimeout(() => fail(inTime), START_TIMEOUT_MS);
    this.#child.once("error", (error) => {
      this.#lastWords ||= error.message;
    });
    // At `close` the streams have ended, so the last error line is known.
    this.#child.once("close", (code) => {
      clearTimeout(timer);
      fail(`ended with ${code} as it started`);
    });
    createInterface({ input: this.#child.stdout }).on("line", (text) => {
      const line = JSON.parse(text) as LogLine;
      if (line.admin === undefined) return;
      this.address = line.address;
      this.admin = line.admin;
      clearTimeout(timer);
      resolve();
      this.#onChange();
      void this.#watch();
    });
  }

  /** Watches the agent's member list until the agent exits. */
  async #watch(): Promise<void> {
    const flags = { admin: this.admin, timeout: START_TIMEOUT_MS };
    try {
      const answers = follow(flags, (client, options) => client.watchMembers({}, options));
      for await (const { kind } of answers) {
        for (const member of kind.value?.members ?? []) this.#onMember(member);
        this.#onChange();
      }
    } catch {
      // The story has ended this agent.
    }
  }

  #onMember({ address, status, info }: Member): void {
    const known = STATUSES.get(status);
    if (known === undefined) return;
    const entries = Object.entries(info?.metadata ?? {});
    const metadata = Object.fromEntries(entries.map(([key, value]) => [key, valueText(value)]));
    this.members.set(address, { status: known, name: info?.name ?? "", metadata });
  }
}

function flagsOf({ name, listen, admin, seeds, metadata }: DemoAgentSetup): readonly string[] {
  const addresses = ["--listen", listen, "--admin", admin];
  const pairs = Object.entries(metadata).flatMap(([key, value]) => [
    "--metadata",
    `${key}=${value}`,
  ]);
  return [
    ...["--name", name, "--ping-period", PING_PERIOD],
    ...["--log-format", "json", "--log-level", "info"],
    ...addresses,
    ...seeds.flatMap((seed) => ["--seed", seed]),
    ...pairs,
  ];
}

/** The environment without the GOSSIP_ variables, which are meant for the user's own agents. */
function ownEnvironment(): NodeJS.ProcessEnv {
  const entries = Object.entries(process.env);
  return Object.fromEntries(entries.filter(([name]) => !name.startsWith("GOSSIP_")));
}
