// Manages the demo's processes, and ends all of them when the demo ends.

import { DEFAULT_ADMIN_ADDRESS } from "../../admin/common/options.js";
import { CommandFailed } from "../common/command-failed.js";
import { DemoAgent, type Ending } from "./demo-agent.js";

/** The names of the processes. The first serves the dashboard and is the seed of the others. */
export const NAMES = ["alice", "bob", "carol", "dave", "erin"] as const;

/**
 * The demo processes that may run the singleton. The first and last processes are excluded, because the demo kills the
 * process that runs the singleton, and later steps need those two.
 */
const CANDIDATES: readonly string[] = NAMES.slice(1, -1);

/** Tracks the most recently started process for each name. */
export class DemoCast {
  readonly #latest = new Map<string, DemoAgent>();
  #isOver = false;

  get(name: string): DemoAgent {
    const agent = this.#latest.get(name);
    if (agent === undefined) throw new Error(`${name} has not been started`);
    return agent;
  }

  /** The most recently started process of each name, in the order of `NAMES`. */
  get agents(): readonly DemoAgent[] {
    return NAMES.flatMap((name) => this.#latest.get(name) ?? []);
  }

  get running(): readonly DemoAgent[] {
    return this.agents.filter(({ isRunning }) => isRunning);
  }

  /** Starts a process, at its earlier address if it had one; resolves once it listens. */
  async start(name: string, release: number): Promise<DemoAgent> {
    if (this.#isOver) throw new CommandFailed("the demo has ended: run it again");
    const isFirst = name === NAMES[0];
    const agent = new DemoAgent({
      name,
      release: String(release),
      seeds: isFirst ? [] : [this.get(NAMES[0]).address],
      isCandidate: CANDIDATES.includes(name),
      listen: this.#latest.get(name)?.address,
      admin: isFirst ? DEFAULT_ADMIN_ADDRESS : undefined,
    });
    this.#latest.set(name, agent);
    await agent.started;
    return agent;
  }

  /** Ends all demo processes, and prevents further processes from starting. */
  async end(how: Ending): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.agents.map((agent) => agent.end(how)));
  }
}
