// SLOWLOG. Each agent keeps the slow commands that it has run while it was the primary.

import { detached } from "../core/packing.js";
import type { AgentQuestion, AgentRoster } from "./agent-roster.js";

/** Redis's defaults. */
export const SLOW_LOG = { micros: 10_000, entries: 128, words: 32, wordBytes: 128 } as const;

export interface SlowCommand {
  /** Microseconds since 1970. It also serves as the entry's id. */
  readonly atMicros: number;
  readonly micros: number;
  readonly words: readonly string[];
  client: ClientName;
}

export type ClientName = readonly [address: string, name: string];

export const ENTRIES: AgentQuestion<null, SlowCommand[]> = { name: "slow-log" };
const RESET: AgentQuestion<null, null> = { name: "slow-log-reset" };
const CLIENT: AgentQuestion<number, ClientName | null> = { name: "client-name" };

export class SlowLog {
  readonly #roster: AgentRoster;
  #entries: SlowCommand[] = [];

  constructor(roster: AgentRoster, nameOf: (clientId: number) => ClientName | null) {
    this.#roster = roster;
    roster.handle(ENTRIES, () => this.#entries);
    roster.handle(CLIENT, nameOf);
    roster.handle(RESET, () => {
      this.#entries = [];
      return null;
    });
  }

  async add(
    atMicros: number,
    micros: number,
    words: readonly string[],
    clientId: number,
  ): Promise<void> {
    const entry: SlowCommand = { atMicros, micros, words: shortened(words), client: ["", ""] };
    this.#entries = [entry, ...this.#entries].slice(0, SLOW_LOG.entries);
    // Defer the request until the store has run the command's batch, because sending would re-enter the peer.
    await Promise.resolve();
    entry.client = (await this.#roster.ask(CLIENT, clientId))[0] ?? entry.client;
  }

  /** The newest comes first. */
  async entries(): Promise<SlowCommand[]> {
    return newestOf(await this.#roster.ask(ENTRIES, null));
  }

  async reset(): Promise<void> {
    await this.#roster.ask(RESET, null);
  }
}

/** Merges the agents' logs. The newest command comes first. */
export function newestOf(logs: readonly SlowCommand[][]): SlowCommand[] {
  return logs
    .flat()
    .sort((a, b) => b.atMicros - a.atMicros)
    .slice(0, SLOW_LOG.entries);
}

function shortened(words: readonly string[]): string[] {
  const count = words.length > SLOW_LOG.words ? SLOW_LOG.words - 1 : words.length;
  const kept = words.slice(0, count).map((word) => {
    const excess = word.length - SLOW_LOG.wordBytes;
    return detached(excess > 0 ? `${word.slice(0, -excess)}... (${excess} more bytes)` : word);
  });
  return count < words.length ? [...kept, `... (${words.length - count} more arguments)`] : kept;
}
