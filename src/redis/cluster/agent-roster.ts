// Tracks the agents that serve Redis's protocol, and sends a question to all of them, as for CLIENT LIST.

import { createHash } from "node:crypto";
import { AdapterHost, type RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";

const TABLE = "redis-agents";
const REQUEST = "gossip/redis";
/** The timeout for an agent's answer. A paused agent is usually declared failed within this time. */
const TIMEOUT_MS = 4_000;
/** The timeout for INFO, which clients send when they connect. */
export const QUICK_TIMEOUT_MS = 500;

/** A question's task and its answer are JSON. */
export interface Question<Task, Answer> {
  readonly name: string;
  readonly task?: Task;
  readonly answer?: Answer;
}

export class AgentRoster {
  /** Differs for each start of an agent. It has the form of Redis's `run_id`. */
  readonly runId: string;
  readonly #peer: Peer;
  readonly #table: RegistryTable;
  readonly #handlers = new Map<string, (task: never) => unknown>();

  /** `onChange` gets the addresses of all agents, now and after each change. */
  constructor(peer: Peer, onChange: (addresses: readonly string[]) => void) {
    this.runId = createHash("sha1")
      .update(`${peer.address} ${peer.environment.uniqueId()}`)
      .digest("hex");
    this.#peer = peer;
    this.#table = new AdapterHost(peer).registryTable(TABLE);
    this.#table.set(TABLE, new Uint8Array());
    this.#table.observe(() => onChange(this.addresses));
    onChange(this.addresses);
    peer.runtime.usable.requests.handlers.add(REQUEST, {}, (bytes: Uint8Array) => {
      const [name, task] = parsed(bytes) as [string, never];
      return encoded(this.#handlers.get(name)?.(task) ?? null);
    });
  }

  get addresses(): string[] {
    return [...this.#table.ownersOf(TABLE)];
  }

  handle<Task, Answer>({ name }: Question<Task, Answer>, answer: (task: Task) => Answer): void {
    this.#handlers.set(name, answer);
  }

  /** Returns the answers of all agents that answer in time. This agent's comes first. */
  async ask<Task, Answer>(
    { name }: Question<Task, Answer>,
    task: Task,
    timeoutMs = TIMEOUT_MS,
  ): Promise<Answer[]> {
    const peer = this.#peer;
    const own = this.#handlers.get(name)?.(task as never);
    const requests = this.addresses
      .filter((address) => address !== peer.address)
      .map((address) => peer.request(address, REQUEST, encoded([name, task]), { timeoutMs }));
    const results = await Promise.allSettled(requests);
    const others = results.flatMap((each) =>
      each.status === "fulfilled" ? [parsed(each.value as Uint8Array)] : [],
    );
    return [own, ...others].filter((answer) => answer !== null) as Answer[];
  }
}

function encoded(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function parsed(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString());
}
