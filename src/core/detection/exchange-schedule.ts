// When a peer begins an exchange: once a ping period, and four more times in its first period.

import {
  FAR_EXCHANGE_PERIODS,
  FIRST_CATCH_UP_PERIODS,
  type NativeTiming,
} from "../base/native-timing.js";
import { type Random, randomIndex } from "../base/random.js";
import type { MassJoin } from "../discovery/mass-join.js";
import type { ExchangePartner } from "./exchange-partner.js";
import type { Prober } from "./prober.js";

/** The dependencies of {@link ExchangeSchedule}. */
export interface ExchangeScheduleContext {
  readonly exchangePartner: ExchangePartner;
  readonly massJoin: MassJoin;
  readonly prober: Prober;
  readonly random: Random;
  readonly timing: NativeTiming;
}

/** The exchanges that one peer begins. */
export class ExchangeSchedule {
  readonly #context: ExchangeScheduleContext;
  /** The next extra exchange of a newcomer, and the pause before it. */
  #catchUp: { atMs: number; waitMs: number };
  #periods: number;

  constructor(context: ExchangeScheduleContext, now: number) {
    const { random, timing } = context;
    const waitMs = timing.pingPeriodMs * FIRST_CATCH_UP_PERIODS;
    this.#context = context;
    this.#catchUp = { atMs: now + (1 + random()) * waitMs, waitMs };
    this.#periods = randomIndex(FAR_EXCHANGE_PERIODS, random);
  }

  nextAtMs(): number {
    return this.#catchUp.atMs;
  }

  /** Exchanges with the least recently contacted neighbour, and now and then with a member outside the overlay. */
  onPeriod(now: number): void {
    const { exchangePartner, massJoin, prober, random, timing } = this.#context;
    if (massJoin.postponedUntilMs(now) !== undefined) return;
    this.#periods += 1;
    const isFar = this.#periods % FAR_EXCHANGE_PERIODS === 0;
    const far = isFar ? exchangePartner.untouchedFar(random) : undefined;
    const address = far ?? exchangePartner.dueNeighbour(timing.pingPeriodMs, now);
    if (address === undefined) return;
    if (far !== undefined) exchangePartner.touch(far, now);
    prober.probe(address, true, now);
  }

  /**
   * A newcomer's first list lacks the peers that started with it. It is nobody's neighbour yet, so rumors miss it too.
   * It asks again, with growing pauses.
   */
  onTimeout(now: number): void {
    if (now < this.#catchUp.atMs) return;
    const { exchangePartner, massJoin, prober, timing } = this.#context;
    this.#catchUp.atMs = massJoin.postponedUntilMs(now) ?? now;
    if (now < this.#catchUp.atMs) return;
    const { waitMs } = this.#catchUp;
    const isLast = 2 * waitMs >= timing.pingPeriodMs;
    const atMs = isLast ? Number.POSITIVE_INFINITY : now + 2 * waitMs;
    this.#catchUp = { atMs, waitMs: 2 * waitMs };
    const address = exchangePartner.dueNeighbour(waitMs, now);
    if (address !== undefined) prober.probe(address, true, now);
  }
}
