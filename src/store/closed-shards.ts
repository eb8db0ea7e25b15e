// Explains why shards stay closed although their holder runs, and logs it. Such a wait has no time limit, so each text
// names the command that ends it.

import type { KindLogger } from "../base/logger.js";
import type { Clock } from "../base/time/clock.js";
import { waitInSteps } from "../base/time/timeouts.js";
import { forgetCure } from "../voters/core/side.js";
import { oldCopiesCure } from "./core/recovery/old-copies.js";
import type { StoreState } from "./store-state.js";

/** A failover, or a restart of all members, usually ends sooner. */
const LOG_AFTER_MS = 10_000;

/** Undefined if all shards are open, or are about to open. */
export function whyClosed(store: StoreState): string | undefined {
  const { directory, side, core, shardCount } = store;
  const oldCount = directory.oldShards.length;
  if (oldCount > 0)
    return `${oldCount} shards stay closed, because their copies may be old. ${oldCopiesCure(directory.name)}`;
  if (side.silent.length === 0 && core.gate.facts.absent === "none") return undefined;
  const lacksCopy = (shard: number): boolean =>
    directory.holderOf(shard) !== undefined && directory.stateOf(shard) === "closed";
  if (!Array.from({ length: shardCount }).some((_, shard) => lacksCopy(shard))) return undefined;
  return side.silent.length > 0 ? silentCopiesText(store) : absentJournalsText(store);
}

export function silentCopiesText({ side }: StoreState): string {
  const cure = forgetCure(side.silent.map(({ address }) => address));
  return `the latest copies may be at holders that do not answer. Repair the network, or start them. ${cure}`;
}

export function absentJournalsText({ directory }: StoreState): string {
  return `it waits for members to return with their journals. ${oldCopiesCure(directory.name)}`;
}

/** A side cannot tell whether the others had a power cut, or went on behind a split before they crashed. */
export function warnOfLostWinners({ side, subject }: StoreState, logger: KindLogger): void {
  if (!side.goesOn || side.lostWinners.length === 0) return;
  const addresses = side.lostWinners.map(({ address }) => address).join(", ");
  side.lostWinners = [];
  const message = `${subject} goes on again, because ${addresses} ended without a data directory. Any writes that only those members had are lost`;
  logger.warn({}, message);
}

/** Logs the reason once a store has waited for a while, and again when the reason changes. */
export class ClosedShardsLog {
  readonly #store: StoreState;
  readonly #clock: Clock;
  readonly #logger: KindLogger;
  #cancel: (() => void) | undefined;

  constructor(store: StoreState, clock: Clock, logger: KindLogger) {
    this.#store = store;
    this.#clock = clock;
    this.#logger = logger;
  }

  onShardsChanged(): void {
    if (this.#cancel !== undefined || this.#store.stage === "stopped") return;
    const { subject, directory } = this.#store;
    let logged: string | undefined;
    this.#cancel = waitInSteps(this.#clock, LOG_AFTER_MS, () => {
      const reason = whyClosed(this.#store);
      // The holder of old copies reports them as an error.
      const isNews = reason !== logged && directory.oldShards.length === 0;
      if (reason !== undefined && isNews) this.#logger.warn({}, `${subject}: ${reason}`);
      logged = reason;
      if (reason === undefined) this.#cancel = undefined;
      return reason !== undefined;
    });
  }

  stop(): void {
    this.#cancel?.();
  }
}
