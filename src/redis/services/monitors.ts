// MONITOR. An agent with monitoring clients fetches the recent commands of all agents, and merges them by their times.
// An agent collects commands only while another keeps fetching them.

import type { Clock } from "../../base/time/clock.js";
import { RECORDS } from "../core/command-records.js";
import { LIMITS } from "../core/limits.js";
import type { AgentQuestion, AgentRoster } from "./agent-roster.js";

const FETCH_MS = 25;
/** An agent stops collecting commands for a monitoring agent that has not fetched them for this long. */
const UNFETCHED_MS = 10_000;
/** The size limit for one line, and for the lines of one answer, so that an answer fits into a request's payload. */
const LINE_BYTES = 128 * 1_024;
const HAS_PASSWORD = /^(auth|hello)$/;
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\\\",
  '"': '\\"',
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\x07": "\\a",
  "\b": "\\b",
};

/** The task names the fetching agent, and says whether it wants the lines so far. The answer is false if lines were dropped. */
const LINES: AgentQuestion<{ runId: string; isFirst: boolean }, string[] | false> = {
  name: "monitor",
};

export interface MonitorOutput {
  push(frame: string): void;
  destroy(): void;
}

interface Collection {
  readonly lines: string[];
  bytes: number;
  fetchedAtMs: number;
}

export class Monitors {
  readonly #roster: AgentRoster;
  readonly #clock: Clock;
  readonly #nowMicros: () => number;
  readonly #outputs = new Set<MonitorOutput>();
  readonly #collections = new Map<string, Collection>();
  /** The new monitors, which wait until the next fetch has taken the commands from before their time. */
  readonly #joining: (() => void)[] = [];
  #isFetching = false;

  constructor(roster: AgentRoster, clock: Clock, nowMicros: () => number) {
    this.#roster = roster;
    this.#clock = clock;
    this.#nowMicros = nowMicros;
    roster.handle(LINES, ({ runId, isFirst }) => {
      if (isFirst) this.#collections.delete(runId);
      return this.#take(runId);
    });
  }

  has(output: MonitorOutput): boolean {
    return this.#outputs.has(output);
  }

  /** Resolves when all agents collect their commands. */
  async add(output: MonitorOutput): Promise<void> {
    const joined = new Promise<void>((resolve) => this.#joining.push(resolve));
    if (!this.#isFetching) void this.#fetch();
    await joined;
    this.#outputs.add(output);
  }

  remove(output: MonitorOutput): void {
    this.#outputs.delete(output);
  }

  /** `source` is the client's address, or `lua`. */
  onCommand(name: string, database: number, source: string, words: readonly string[]): void {
    // Redis does not show its administrative commands.
    if (this.#collections.size === 0 || RECORDS.get(name)?.flags.has("admin")) return;
    const shown = HAS_PASSWORD.test(name) ? words.map(withoutPassword) : words;
    const time = (this.#nowMicros() / 1e6).toFixed(6);
    const line = `+${time} [${database} ${source}] ${quoted(shown)}\r\n`;
    for (const [runId, collection] of this.#collections) {
      if (this.#clock.now() - collection.fetchedAtMs > UNFETCHED_MS)
        this.#collections.delete(runId);
      else if (collection.bytes <= LIMITS.subscriberBytes) {
        collection.lines.push(line);
        collection.bytes += line.length;
      }
    }
  }

  #take(runId: string): string[] | false {
    const collection = this.#collections.get(runId) ?? { lines: [], bytes: 0, fetchedAtMs: 0 };
    if (collection.bytes > LIMITS.subscriberBytes) {
      this.#collections.delete(runId);
      return false;
    }
    this.#collections.set(runId, collection);
    collection.fetchedAtMs = this.#clock.now();
    const goal = Math.max(0, collection.bytes - LINE_BYTES);
    let count = 0;
    while (collection.bytes > goal)
      collection.bytes -= (collection.lines[count++] as string).length;
    return collection.lines.splice(0, count);
  }

  async #fetch(): Promise<void> {
    this.#isFetching = true;
    const joining = this.#joining.splice(0);
    const isFirst = this.#outputs.size === 0;
    const answers = await this.#roster.ask(LINES, { runId: this.#roster.runId, isFirst });
    const text = answers
      .flatMap((lines) => lines || [])
      .sort()
      .join("");
    // If any agent has dropped lines, close the monitors, as Redis closes a subscriber that falls behind.
    for (const output of this.#outputs)
      if (answers.includes(false)) output.destroy();
      else if (text !== "") output.push(text);
    for (const resolve of joining) resolve();
    this.#clock.setTimer(
      () => {
        if (this.#outputs.size + this.#joining.length > 0) void this.#fetch();
        else this.#isFetching = false;
      },
      text.length < LINE_BYTES ? FETCH_MS : 0,
    );
  }
}

function withoutPassword(word: string, index: number): string {
  return index === 0 ? word : "(redacted)";
}

function quoted(words: readonly string[]): string {
  let text = "";
  for (const word of words) {
    text += ` "${word.slice(0, LINE_BYTES).replace(/[^ !#-[\]-~]/g, escaped)}"`;
    if (text.length > LINE_BYTES) return `${text.slice(1, LINE_BYTES)}..."`;
  }
  return text.slice(1);
}

function escaped(character: string): string {
  return ESCAPES[character] ?? `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
