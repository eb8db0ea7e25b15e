// Reports the errors of one shard set or singleton. An error usually affects many shards at once, so identical errors
// are combined into one report.

import { GossipError, type GossipErrorCode } from "../base/core/errors.js";
import { shownStoreName } from "../base/core/store-names.js";
import { loggedText } from "../base/core/thrown.js";
import type { Environment } from "../transport/host/environment.js";
import type { GroupId } from "./core/shard-entries.js";

const GATHER_MS = 20;
const MAX_NAMED_SHARDS = 16;

interface Fault {
  readonly code: GossipErrorCode;
  readonly cause: unknown;
  readonly shards: number[];
}

/** Formats a group for use in messages, such as `shards "carts"`. */
export function groupText(group: GroupId): string {
  const slash = group.indexOf("/");
  return `${group.slice(0, slash)} ${JSON.stringify(shownStoreName(group.slice(slash + 1)))}`;
}

/** Collects a group's errors for a short time, and then reports them. */
export class ShardFaults {
  readonly #group: GroupId;
  readonly #environment: Pick<Environment, "setTimer">;
  readonly #report: (error: GossipError) => void;
  readonly #faults = new Map<string, Fault>();
  #cancel = (): void => {};
  #isStopped = false;

  constructor(
    group: GroupId,
    environment: Pick<Environment, "setTimer">,
    report: (error: GossipError) => void,
  ) {
    this.#group = group;
    this.#environment = environment;
    this.#report = report;
  }

  get isSingleton(): boolean {
    return this.#group.startsWith("singleton/");
  }

  add(code: GossipErrorCode, what: string, shard?: number, cause?: unknown): void {
    if (this.#faults.size === 0) {
      // After the peer has stopped, flush in a microtask instead of a timer, because a stopped peer must leave no timer
      // behind.
      if (this.#isStopped) void Promise.resolve().then(() => this.#flush());
      else this.#cancel = this.#environment.setTimer(() => this.#flush(), GATHER_MS);
    }
    const text = cause === undefined ? what : `${what}: ${loggedText(cause)}`;
    const fault = this.#faults.getOrInsert(text, { code, cause, shards: [] });
    if (shard !== undefined && !this.isSingleton) fault.shards.push(shard);
  }

  /** Flushes the pending errors. Later errors are reported without the batching delay. */
  stop(): void {
    this.#isStopped = true;
    this.#flush();
  }

  #flush(): void {
    this.#cancel();
    const faults = [...this.#faults];
    this.#faults.clear();
    for (const [text, { code, cause, shards }] of faults) {
      const message = `${groupText(this.#group)}${shardsText(shards)}: ${text}`;
      this.#report(new GossipError(code, message, cause === undefined ? {} : { cause }));
    }
  }
}

function shardsText(shards: readonly number[]): string {
  if (shards.length === 0) return "";
  const named = shards.toSorted((a, b) => a - b).slice(0, MAX_NAMED_SHARDS);
  const more = shards.length > named.length ? ` and ${shards.length - named.length} more` : "";
  return `, shard ${named.join(", ")}${more}`;
}
