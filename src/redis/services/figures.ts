// Counts what the Redis server does, for the metrics and the doctor, and logs each kind of trouble once.

import { type Logger, warnOnce } from "../../base/logger.js";
import type { Clock } from "../../base/time/clock.js";
import type { RedisFigures } from "../../peer/redis-figures.js";
import type { UserShare } from "../../store/core/store-core.js";
import { RECORDS } from "../core/command-records.js";
import { FULL } from "../core/primary/command-runner.js";
import type { Refusal } from "../core/replies.js";
import { Traffic } from "./traffic.js";

/** `gossip check` fails for this long after a refusal. */
const RECENT_MS = 300_000;

export class Figures implements RedisFigures {
  readonly traffic = new Traffic();
  readonly refusals = new Map<string, number>();
  readonly startedAtMs: number;
  openConnections = 0;
  acceptedConnections = 0;
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #refusedAtMs = new Map<string, number>();
  #warnedOfSizeAtMs = -Infinity;
  /** The causes that have been logged in the current outage. */
  readonly #outageCauses = new Set<string>();

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
    this.startedAtMs = clock.now();
  }

  get commands(): RedisFigures["commands"] {
    return this.traffic.byCommand;
  }

  recentRefusals(): string[] {
    const sinceMs = this.#clock.now() - RECENT_MS;
    return [...this.#refusedAtMs].filter(([, atMs]) => atMs > sinceMs).map(([kind]) => kind);
  }

  /** Logs the first refusal of each kind, because many programs swallow errors. */
  onRefusal({ kind, advice }: Refusal): void {
    const count = this.refusals.get(kind) ?? 0;
    this.refusals.set(kind, count + 1);
    this.#refusedAtMs.set(kind, this.#clock.now());
    if (count > 0) return;
    this.#logger.warn({ refused: kind }, `redis: refused ${kind}: ${advice}`);
  }

  /** Returns the figures that the store's statistics show. They are those of INFO. */
  shareOf(whenFull: string): UserShare {
    const { commands, byCommand, hits, misses, evictedKeys } = this.traffic;
    let writes = 0;
    for (const [name, { calls }] of byCommand)
      if (RECORDS.get(name)?.flags.has("write")) writes += calls;
    return {
      commands: commands.total,
      hits,
      misses,
      writes,
      evictions: evictedKeys,
      refusedWrites: this.refusals.get(FULL.kind) ?? 0,
      whenFull,
      isEvicting: whenFull !== "refuse",
    };
  }

  onNearlyFull(usedBytes: number, maxBytes: number): void {
    const nowMs = this.#clock.now();
    if (nowMs < this.#warnedOfSizeAtMs + RECENT_MS) return;
    this.#warnedOfSizeAtMs = nowMs;
    const percent = Math.floor((100 * usedBytes) / maxBytes);
    this.#logger.warn(
      { usedBytes, maxBytes },
      `redis: the keys take ${percent} % of their limit, at which writes are refused: ${FULL.advice}`,
    );
  }

  /** Logs why commands wait, or without a cause that they no longer do. */
  onOutage(cause: string | undefined): void {
    const causes = this.#outageCauses;
    if (cause === undefined) {
      if (causes.size > 0) this.#logger.warn({}, "redis: commands are served again");
      causes.clear();
    } else if (!causes.has(cause)) {
      causes.add(cause);
      this.#logger.warn({}, `redis: commands wait, because ${cause}`);
    }
  }

  warnOnce(message: string, kind = message): void {
    warnOnce(this.#logger, `redis: ${message}`, `redis: ${kind}`);
  }
}
