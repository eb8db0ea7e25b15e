// Tracks the agents that serve Redis's protocol, and sends a question to all of them, as for CLIENT LIST.

import { createHash } from "node:crypto";
import type { RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { RedisHost } from "./redis-host.js";

const TABLE = "redis-agents";
const REQUEST = "gossip/redis";
/** The timeout for an agent's answer. A paused agent is usually declared failed within this time. */
const TIMEOUT_MS = 4_000;
/** The timeout for INFO, which clients send when they connect. */
export const QUICK_TIMEOUT_MS = 500;

/** A question's task and its answer are JSON. */
export interface AgentQuestion<Task, Answer> {
  readonly name: string;
  readonly task?: Task;
  readonly answer?: Answer;
}

export class AgentRoster {
  /** Differs for each start of an agent. It has the form of Redis's `run_id`. */
  readonly runId: string;
  readonly #peer: Peer;
  readonly #host: RedisHost;
  readonly #table: RegistryTable;
  readonly #handlers = new Map<string, (task: never) => unknown>();

  /** `onChange` gets the addresses of all agents, now and after each change. */
  constructor(peer: Peer, onChange: (addresses: readonly string[]) => void) {
    this.runId = createHash("sha1")
      .update(`${peer.address} ${peer.environment.uniqueId()}`)
      .digest("hex");
    this.#peer = peer;
    this.#host = new RedisHost(peer);
    this.#table = this.#host.registryTable(TABLE);
    this.#table.observe(() => onChange(this.addresses));
    onChange(this.addresses);
    this.#host.handleRequests(REQUEST, (bytes) => {
      const [name, task] = parsed(bytes) as [string, never];
      return encoded(this.#handlers.get(name)?.(task) ?? null);
    });
  }

  get addresses(): string[] {
    return [...this.#table.ownersOf(TABLE)];
  }

  /** Adds this agent to the roster. `onChange` is called now, and after each change of any agent's announcement. */
  join(announcement: unknown, onChange: () => void): void {
    this.announce(announcement);
    this.#table.observe(onChange);
    onChange();
  }

  announce(announcement: unknown): void {
    if (!this.#host.isClosing) this.#table.set(TABLE, encoded(announcement));
  }

  /** Returns each agent's address and announcement. An empty one is undefined. */
  announcements<Value>(): [string, Value | undefined][] {
    const values = this.#host.registryValuesOf(TABLE, TABLE);
    return Array.from(values, ([address, text]) => [
      address,
      text === "" ? undefined : JSON.parse(text),
    ]);
  }

  handle<Task, Answer>(
    { name }: AgentQuestion<Task, Answer>,
    answer: (task: Task) => Answer,
  ): void {
    this.#handlers.set(name, answer);
  }

  /** Returns the answers of all agents that answer in time. This agent's comes first. */
  async ask<Task, Answer>(
    question: AgentQuestion<Task, Answer>,
    task: Task,
    timeoutMs = TIMEOUT_MS,
  ): Promise<Answer[]> {
    const peer = this.#peer;
    const own = (this.#handlers.get(question.name)?.(task as never) ?? null) as Answer | null;
    const others = this.addresses.filter((address) => address !== peer.address);
    const answers = await askAgents(peer, question, task, timeoutMs, others);
    return own === null ? answers : [own, ...answers];
  }
}

/** Returns the answers of the agents that answer in time. The peer need not be one of them. */
export async function askAgents<Task, Answer>(
  peer: Peer,
  { name }: AgentQuestion<Task, Answer>,
  task: Task,
  timeoutMs: number,
  addresses = [...new RedisHost(peer).registryTable(TABLE).ownersOf(TABLE)],
): Promise<Answer[]> {
  const results = await Promise.allSettled(
    addresses.map((address) =>
      peer.request(address, REQUEST, encoded([name, task]), { timeoutMs }),
    ),
  );
  return results
    .flatMap((each) => (each.status === "fulfilled" ? [parsed(each.value as Uint8Array)] : []))
    .filter((answer) => answer !== null) as Answer[];
}

function encoded(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function parsed(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString());
}
