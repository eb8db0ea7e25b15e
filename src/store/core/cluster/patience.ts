// Stretches the waits for other members while several of them answer late. One slow member is sick, and is replaced. But
// in an overloaded cluster each replacement is more work, and makes the next member late.

/** An answer is late after this many ticks of the waits that it stretches. */
const LATE_TICKS = 3;
const MAX_FACTOR = 8;
/** The answers that follow one pause or split come together, and count once. */
const RISE = { factor: 1.5, everyMs: 250 };
const HALF_LIFE_MS = 5_000;

/** The patience of one peer, for all its stores. */
export class Patience {
  #factor = 1;
  #roseAtMs = Number.NEGATIVE_INFINITY;
  #latest = { address: "", atMs: Number.NEGATIVE_INFINITY };

  factorAt(now: number): number {
    return Math.max(1, this.#factor / 2 ** ((now - this.#roseAtMs) / HALF_LIFE_MS));
  }

  onAnswered(address: string, ticks: number, now: number): void {
    if (ticks < LATE_TICKS) return;
    const isSecond = address !== this.#latest.address && now - this.#latest.atMs < HALF_LIFE_MS;
    this.#latest = { address, atMs: now };
    if (!isSecond || now - this.#roseAtMs < RISE.everyMs) return;
    this.#factor = Math.min(MAX_FACTOR, RISE.factor * this.factorAt(now));
    this.#roseAtMs = now;
  }
}
