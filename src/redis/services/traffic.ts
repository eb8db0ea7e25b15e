// Counts an agent's commands, errors and bytes, for INFO and the metrics. The primary also counts the commands'
// execution times.

import type { PrimaryCounts } from "../core/primary/primary-host.js";

/** Scripts choose their own error codes, so the codes need a bound. */
const MAX_ERROR_CODES = 128;

export type Counts = Readonly<Record<string, number>>;

/** A total, and how much it grew in the last whole second. */
class Meter {
  total = 0;
  #second = 0;
  #totalAtSecond = 0;
  #growth = 0;

  add(count: number, nowMs: number): void {
    this.#advance(nowMs);
    this.total += count;
  }

  perSecond(nowMs: number): number {
    this.#advance(nowMs);
    return this.#growth;
  }

  #advance(nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    if (second <= this.#second) return;
    this.#growth = second === this.#second + 1 ? this.total - this.#totalAtSecond : 0;
    this.#second = second;
    this.#totalAtSecond = this.total;
  }
}

export class Traffic implements PrimaryCounts {
  hits = 0;
  misses = 0;
  expiredKeys = 0;
  expiredFields = 0;
  evictedKeys = 0;
  wrongPasswords = 0;
  reads = 0;
  writes = 0;
  rejectedConnections = 0;
  evictedClients = 0;
  readonly commands = new Meter();
  readonly input = new Meter();
  readonly output = new Meter();
  readonly byCommand = new Map<string, CommandCounts>();
  readonly #errors = new Map<string, number>();

  of(command: string): CommandCounts {
    let counts = this.byCommand.get(command);
    if (counts === undefined) {
      counts = { calls: 0, usec: 0, rejected_calls: 0, failed_calls: 0 };
      this.byCommand.set(command, counts);
    }
    return counts;
  }

  onCommand(name: string, nowMs: number): void {
    this.of(name).calls += 1;
    this.commands.add(1, nowMs);
  }

  /** `reply` is an encoded error. */
  onError(reply: string): void {
    const given = /^-(\w{1,32}) /.exec(reply)?.[1] ?? "ERR";
    const code = this.#errors.has(given) || this.#errors.size < MAX_ERROR_CODES ? given : "ERR";
    this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1);
  }

  /** The counts that only grow. Those of a command or an error are named as in `calls get` and `errors ERR`. */
  totals(): Counts {
    const { commands, input, output, byCommand, ...counts } = this;
    const ofCommands = [...byCommand].flatMap(([command, each]) =>
      Object.entries(each).map(([name, count]) => [`${name} ${command}`, count]),
    );
    const ofErrors = [...this.#errors].map(([code, count]) => [`errors ${code}`, count]);
    return {
      ...counts,
      ...Object.fromEntries([...ofCommands, ...ofErrors]),
      commands: commands.total,
      inputBytes: input.total,
      outputBytes: output.total,
    };
  }
}

/** The fields have the names that INFO's section Commandstats uses. */
interface CommandCounts {
  calls: number;
  usec: number;
  rejected_calls: number;
  failed_calls: number;
}
