// Collects the figures of the keyspace and of all agents, so that INFO describes the cluster as one server.

import type { Environment } from "../../transport/host/environment.js";
import { type KeyspaceFigures, UNIT } from "../core/batch-format.js";
import type { AgentRoster, Question } from "./agent-roster.js";
import type { PrimaryLink } from "./primary-link.js";

/** Clients send INFO when they connect. While no primary answers, they get the last known figures after this time. */
const PRIMARY_WAIT_MS = 1_000;

/** One agent's figures. Each is summed over all agents. */
export interface AgentFigures {
  readonly counts: Readonly<Record<string, number>>;
  readonly commands: Readonly<Record<string, number>>;
}

export interface AllFigures extends AgentFigures {
  readonly keyspace: KeyspaceFigures;
}

export const FIGURES: Question<null, AgentFigures> = { name: "figures" };

export class ClusterFigures {
  /** The most bytes that this agent has seen the keyspace take. */
  peakBytes = 0;
  readonly #link: PrimaryLink;
  readonly #roster: AgentRoster;
  readonly #environment: Environment;
  #known: KeyspaceFigures = {
    databases: [],
    usedBytes: 0,
    maxBytes: 0,
    whenFull: "refuse",
    backupCount: 0,
  };

  constructor(link: PrimaryLink, roster: AgentRoster, environment: Environment) {
    this.#link = link;
    this.#roster = roster;
    this.#environment = environment;
  }

  /** It rejects with an `ErrorReply`. */
  async ofKeyspace(): Promise<KeyspaceFigures> {
    this.#known = JSON.parse(await this.#link.ask(UNIT.figures, []));
    this.peakBytes = Math.max(this.peakBytes, this.#known.usedBytes);
    return this.#known;
  }

  async ofAll(): Promise<AllFigures> {
    const refreshed = new Promise<void>((resolve) => {
      const cancel = this.#environment.setTimer(resolve, PRIMARY_WAIT_MS);
      void this.ofKeyspace()
        .then(
          () => resolve(),
          () => resolve(),
        )
        .finally(cancel);
    });
    const agents = await this.#roster.ask(FIGURES, null);
    await refreshed;
    return {
      keyspace: this.#known,
      counts: sumOf(agents.map(({ counts }) => counts)),
      commands: sumOf(agents.map(({ commands }) => commands)),
    };
  }
}

function sumOf(tables: readonly Readonly<Record<string, number>>[]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [name, count] of tables.flatMap((table) => Object.entries(table)))
    sums.set(name, (sums.get(name) ?? 0) + count);
  return Object.fromEntries(sums);
}
