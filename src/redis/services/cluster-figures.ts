// Collects the figures of the keyspace and of all agents, so that INFO describes the cluster as one server.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import type { Environment } from "../../transport/host/environment.js";
import { type KeyspaceFigures, UNIT } from "../core/batch-format.js";
import { type AgentQuestion, type AgentRoster, QUICK_TIMEOUT_MS } from "./agent-roster.js";
import type { PrimaryLink } from "./primary-link.js";
import { SharedRuns } from "./shared-runs.js";
import type { Counts } from "./traffic.js";

/** Clients send INFO when they connect. While no primary answers, they get the last known figures after this time. */
const PRIMARY_WAIT_MS = 1_000;

/** Beyond this many agents, the totals of the one that was heard least recently are forgotten. */
const MAX_AGENTS = 1_000;

export interface AgentFigures {
  /** Differs for each start of an agent. */
  readonly runId: string;
  readonly totals: Counts;
  /** Current values, which are summed over the agents. */
  readonly shares: Counts;
  /** Current values, of which the highest counts. */
  readonly peaks: Counts;
}

export interface AllFigures {
  readonly counts: Counts;
  readonly keyspace: KeyspaceFigures;
}

export const FIGURES: AgentQuestion<null, AgentFigures> = { name: "figures" };

export class ClusterFigures {
  /** The most bytes that this agent has seen the keyspace take. */
  peakBytes = 0;
  /** Most clients send INFO when they connect, and thousands connect at once in a deploy. So they share the queries. */
  readonly all = new SharedRuns(() => this.#ofAll());
  /** The number of names with subscribers, for each kind of subscription. */
  readonly nameCounts: SharedRuns<number[]>;
  readonly #link: PrimaryLink;
  readonly #roster: AgentRoster;
  readonly #environment: Environment;
  #totals: Record<string, number> = {};
  readonly #totalsOf = new Map<string, Record<string, number>>();
  #resetCount = 0;
  #known: KeyspaceFigures = {
    databases: [],
    usedBytes: 0,
    maxBytes: 0,
    whenFull: "refuse",
    backupCount: 0,
    scriptCount: 0,
    scriptBytes: 0,
  };

  constructor(
    link: PrimaryLink,
    roster: AgentRoster,
    environment: Environment,
    countNames: () => Promise<number[]>,
  ) {
    this.nameCounts = new SharedRuns(countNames);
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

  async #ofAll(): Promise<AllFigures> {
    const refreshed = new Promise<void>((resolve) => {
      const cancel = this.#environment.setTimer(resolve, PRIMARY_WAIT_MS);
      void this.ofKeyspace()
        .then(
          () => resolve(),
          () => resolve(),
        )
        .finally(cancel);
    });
    const resetCount = this.#resetCount;
    const agents = await this.#roster.ask(FIGURES, null, QUICK_TIMEOUT_MS);
    await refreshed;
    // Ask again if CONFIG RESETSTAT ran meanwhile, because the answers may be from before the reset.
    if (resetCount !== this.#resetCount) return this.#ofAll();
    for (const agent of agents) this.#addGrowthOf(agent);
    const counts = { ...this.#totals };
    for (const { shares, peaks } of agents) {
      for (const [name, count] of Object.entries(shares))
        counts[name] = (counts[name] ?? 0) + count;
      for (const [name, count] of Object.entries(peaks))
        counts[name] = Math.max(counts[name] ?? 0, count);
    }
    return { keyspace: this.#known, counts };
  }

  reset(): void {
    this.#resetCount += 1;
    this.#totals = {};
    this.#totalsOf.clear();
  }

  /** A total must not fall when an agent ends or is late, because Prometheus would take that for a restart from 0. */
  #addGrowthOf({ runId, totals }: AgentFigures): void {
    const known = this.#totalsOf.get(runId) ?? {};
    for (const [name, count] of Object.entries(totals)) {
      const growth = Math.max(0, count - (known[name] ?? 0));
      known[name] = (known[name] ?? 0) + growth;
      this.#totals[name] = (this.#totals[name] ?? 0) + growth;
    }
    setLatest(this.#totalsOf, runId, known, MAX_AGENTS);
  }
}
