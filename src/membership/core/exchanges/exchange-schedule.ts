// Decides when a peer starts an anti-entropy exchange. Each neighbour can assign the peer a time slot (turn) for their
// next exchange. While some neighbour has assigned no slot, the peer also starts one exchange per ping period. A newly
// started peer makes four extra exchanges.

import { randomIndex } from "../../../base/core/random.js";
import {
  FAR_EXCHANGE_PERIODS,
  FIRST_CATCH_UP_PERIODS,
} from "../../../base/core/timing/native-timing.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type { MassJoin } from "../overlay/mass-join.js";
import type { ExchangePartner } from "./exchange-partner.js";
import type { Exchanges } from "./exchanges.js";

export interface ExchangeScheduleContext extends ModuleContext {
  readonly exchangePartner: ExchangePartner;
  readonly massJoin: MassJoin;
  readonly exchanges: Exchanges;
}

/** Decides when this peer starts its anti-entropy exchanges of member lists, and starts them. */
export class ExchangeSchedule implements Module {
  readonly #context: ExchangeScheduleContext;
  /**
   * The schedule of the extra exchanges that a newly started peer makes to complete its member list. `atMs` is when the
   * next exchange is due, and `waitMs` is the length of the pause before it.
   */
  #catchUp: { atMs: number; waitMs: number };
  #periods: number;

  readonly frames: FrameHandlers = {
    probe: (link, probe, now) => {
      const { exchangePartner, exchanges, massJoin, timing } = this.#context;
      const isTurnWanted = probe.fingerprint && massJoin.postponedUntilMs(now) === undefined;
      const turnInMs = isTurnWanted
        ? exchangePartner.turnInMs(link.address ?? "", timing.pingPeriodMs, now)
        : undefined;
      exchanges.onProbe(link, probe, now, turnInMs);
    },
  };

  readonly facts: FactHandlers = {
    period: (_, now) => this.#onPeriod(now),
    "probe-answered": ({ address, answer, isExchange, isTimely }, now) => {
      const { exchangePartner, timing } = this.#context;
      exchangePartner.touch(address, now);
      if (isExchange && isTimely)
        exchangePartner.onExchanged(address, answer.turnInMs, timing.pingPeriodMs, now);
    },
  };

  constructor(context: ExchangeScheduleContext, now: number) {
    const { random, timing } = context;
    const waitMs = timing.pingPeriodMs * FIRST_CATCH_UP_PERIODS;
    this.#context = context;
    this.#catchUp = { atMs: now + (1 + random()) * waitMs, waitMs };
    this.#periods = randomIndex(FAR_EXCHANGE_PERIODS, random);
  }

  nextAtMs(): number {
    return Math.min(this.#catchUp.atMs, this.#context.exchangePartner.nextTurnAtMs());
  }

  /**
   * Runs once per ping period, and starts an exchange of member lists. The partner is a neighbour that has not told us
   * when to probe it next, or occasionally a member that is not a neighbour.
   */
  #onPeriod(now: number): void {
    const { exchangePartner, massJoin, exchanges, random } = this.#context;
    exchangePartner.prune();
    if (massJoin.postponedUntilMs(now) !== undefined) return;
    this.#periods += 1;
    const isFar = this.#periods % FAR_EXCHANGE_PERIODS === 0;
    const far = isFar ? exchangePartner.leastRecentNonNeighbour(random) : undefined;
    const address = far ?? exchangePartner.leastRecentNeighbour("without-turn", now);
    if (address === undefined) return;
    if (far !== undefined) exchangePartner.touch(far, now);
    exchanges.begin(address, now);
  }

  onTimeout(now: number): void {
    const { exchangePartner, massJoin, exchanges } = this.#context;
    for (const address of exchangePartner.takeTurns(now)) {
      if (massJoin.postponedUntilMs(now) === undefined) exchanges.begin(address, now);
    }
    this.#catchUpIfDue(now);
  }

  /**
   * Runs extra member-list exchanges after this peer has started, with growing pauses between them. The first list that
   * this peer receives lacks the peers that started at the same time. This peer also misses the rumors about them,
   * because it is nobody's neighbour yet.
   */
  #catchUpIfDue(now: number): void {
    if (now < this.#catchUp.atMs) return;
    const { exchangePartner, massJoin, exchanges, timing } = this.#context;
    this.#catchUp.atMs = massJoin.postponedUntilMs(now) ?? now;
    if (now < this.#catchUp.atMs) return;
    const { waitMs } = this.#catchUp;
    const isLast = 2 * waitMs >= timing.pingPeriodMs;
    const atMs = isLast ? Number.POSITIVE_INFINITY : now + 2 * waitMs;
    this.#catchUp = { atMs, waitMs: 2 * waitMs };
    const address = exchangePartner.leastRecentNeighbour("all", now);
    if (address !== undefined) exchanges.begin(address, now);
  }
}
