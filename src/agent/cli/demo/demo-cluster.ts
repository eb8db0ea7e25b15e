// The processes of the demo, all of which end with it.

import { DEFAULT_ADMIN_ADDRESS } from "../../admin/options.js";
import { CommandFailed } from "../common/command-failed.js";
import { DemoAgent, type Ending } from "./demo-agent.js";

/** The first shows the dashboard, and the others join through it. */
export const NAMES = ["alice", "bob", "carol", "dave", "erin"] as const;

/** The story kills the singleton's holder, and needs the first and the last name for other things. */
const CANDIDATES: readonly string[] = NAMES.slice(1, -1);

/** The latest process of each name. */
export class DemoCast {
  readonly #latest = new Map<string, DemoAgent>();
  #isOver = false;

  get(name: string): DemoAgent {
    const agent = this.#latest.get(name);
    if (agent === undefined) throw new Error(`${name} has not been started`);
    return agent;
  }

  /** In the order of `NAMES`. */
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

  /** Ends all processes, and prevents new ones from starting. */
  async end(how: Ending): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.agents.map((agent) => agent.end(how)));
  }
}
