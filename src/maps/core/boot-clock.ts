// Corrects the ages of map keys that were loaded from disk. The ages are computed from the wall clock, which is often
// wrong right after a host reboot and is corrected soon afterwards. The loaded entries are therefore kept for a few
// minutes, and their ages are recomputed if the clock is corrected.

import type { MapDelta, MapEntry } from "./map-frames.js";
import type { MapTable } from "./map-table.js";
import { CLOCK_SLACK_MS } from "./sleep-watch.js";

const CORRECTED_WITHIN_MS = 300_000;

/**
 * Corrects the ages of expiring map entries that were loaded from disk, if the wall clock is adjusted soon after
 * startup. It keeps the loaded entries for as long as such an adjustment is expected.
 */
export class StartupClockCorrection {
  readonly untilMs: number;
  /**
   * A time on the monotonic clock. The ages of entries that were written before this time are underestimated, because
   * the wall clock is behind. Undefined unless the clock is known to be behind, which shows as a future timestamp in an
   * entry loaded from disk.
   */
  tooYoungBeforeMs: number | undefined;
  readonly #saved: readonly MapDelta[];
  /** Fetched entries that our slow clock has dated. Only those that a table still holds are corrected. */
  readonly #fetched = new WeakSet<MapEntry>();

  constructor(saved: readonly MapDelta[], wallMs: number, now: number) {
    this.#saved = saved;
    this.untilMs = now + CORRECTED_WITHIN_MS;
    if (this.#isBehind(wallMs)) this.tooYoungBeforeMs = now + 1;
  }

  /**
   * A member that has just restarted sends entries without their ages, so they are dated by our wall clock and need the
   * same correction. Their timestamps are not used to judge this clock, because their writer's clock may be ahead.
   */
  onFetched({ entries }: MapDelta, table: MapTable): void {
    if (this.tooYoungBeforeMs === undefined) return;
    for (const { key, ms, writtenAtMs } of entries) {
      const held = table.entries.get(key);
      if (writtenAtMs === undefined && held?.ms === ms) this.#fetched.add(held);
    }
  }

  /**
   * Handles a jump of the wall clock. If the jump may be a correction, returns the loaded maps with recomputed ages. A
   * forward jump, which can expire keys, counts as a correction only if the clock was known to be behind.
   */
  onStep(byMs: number, tables: readonly MapTable[], wallMs: number, now: number): MapDelta[] {
    const mayBeCorrection = byMs < 0 || this.tooYoungBeforeMs !== undefined;
    if (!mayBeCorrection || this.#isBehind(wallMs)) return [];
    this.tooYoungBeforeMs = undefined;
    const fetched = tables.map(({ id, entries }) => ({
      id,
      heads: [],
      entries: [...entries.values()].filter((entry) => this.#fetched.has(entry)),
    }));
    return [...this.#saved, ...fetched].map((delta) => ({
      ...delta,
      entries: delta.entries.map((entry) => ({
        ...entry,
        writtenAtMs: now - Math.max(0, wallMs - entry.ms),
      })),
    }));
  }

  #isBehind(wallMs: number): boolean {
    return this.#saved.some(({ entries }) =>
      entries.some(({ ms }) => ms > wallMs + CLOCK_SLACK_MS),
    );
  }
}
