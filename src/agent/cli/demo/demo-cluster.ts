// The agents of the demo, all of which end with it.

import { DEFAULT_ADMIN_ADDRESS } from "../../admin/options.js";
import { CommandFailed } from "../common/command-failed.js";
import { DemoAgent } from "./demo-agent.js";

const ANY_FREE_PORT = "127.0.0.1:0";

/** The names of the agents; the first shows the dashboard, and the others join through it. */
export const NAMES = ["alice", "bob", "carol", "dave", "erin"] as const;

/** The name of an agent of the demo. */
export type Name = (typeof NAMES)[number];

const ROLES: Readonly<Record<Name, string>> = {
  alice: "gateway",
  bob: "web",
  carol: "web",
  dave: "store",
  erin: "queue",
};

/** The demo's processes, and the latest one of each name. */
export class DemoCast {
  /** Includes replaced processes, so that `end` waits for every exit. */
  readonly #all = new Set<DemoAgent>();
  readonly #latest = new Map<Name, DemoAgent>();
  readonly #listeners = new Set<() => void>();
  #isOver = false;

  /** The latest process of that name. */
  get(name: Name): DemoAgent {
    const agent = this.#latest.get(name);
    if (agent === undefined) throw new Error(`${name} has not been started`);
    return agent;
  }

  /** The latest process of each name, in the order of `NAMES`. */
  get agents(): readonly DemoAgent[] {
    return NAMES.flatMap((name) => this.#latest.get(name) ?? []);
  }

  /** Starts an agent, at its earlier address if it had one; resolves once it listens. */
  async start(name: Name, release: number): Promise<DemoAgent> {
    const listen = this.#latest.get(name)?.address ?? ANY_FREE_PORT;
    const onAnyPort = (): Promise<DemoAgent> => this.#start(name, release, listen, ANY_FREE_PORT);
    if (name !== NAMES[0]) return await onAnyPort();
    // Asking first whether the default port is free would race with another demo.
    return await this.#start(name, release, listen, DEFAULT_ADMIN_ADDRESS).catch(onAnyPort);
  }

  async #start(name: Name, release: number, listen: string, admin: string): Promise<DemoAgent> {
    if (this.#isOver) throw new CommandFailed("the demo has ended: run it again");
    const isFirst = name === NAMES[0];
    const agent = new DemoAgent({
      name,
      listen,
      admin,
      seeds: isFirst ? [] : [this.get(NAMES[0]).address],
      metadata: { role: ROLES[name], release: String(release) },
      onChange: () => {
        for (const listener of this.#listeners) listener();
      },
    });
    this.#all.add(agent);
    this.#latest.set(name, agent);
    await agent.started;
    return agent;
  }

  /** Calls `listener` on each change. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Asks all agents to leave, and waits until they exit. */
  async leave(): Promise<void> {
    await Promise.all(this.agents.map((agent) => agent.leave()));
  }

  /** Kills all agents, and prevents new ones from starting. */
  kill(): void {
    this.#isOver = true;
    for (const agent of this.#all) agent.kill();
  }

  /** Kills all agents, and waits until they exit. */
  async end(): Promise<void> {
    this.kill();
    await Promise.all(Array.from(this.#all, (agent) => agent.ended));
  }
}
