// When a peer begins an exchange: once a ping period, and four more times in its first period.

import { FAR_EXCHANGE_PERIODS, FIRST_CATCH_UP_PERIODS } from "../base/native-timing.js";
import { randomIndex } from "../base/random.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type { MassJoin } from "../overlay/mass-join.js";
import type { ExchangePartner } from "./exchange-partner.js";
import type { MemberExchanges } from "./member-exchanges.js";

/** The dependencies of {@link ExchangeSchedule}. */
export interface ExchangeScheduleContext extends ModuleContext {
  readonly exchangePartner: ExchangePartner;
  readonly massJoin: MassJoin;
  readonly exchanges: MemberExchanges;
}

/** The exchanges that one peer begins. */
export class ExchangeSchedule implements Module {
  readonly #context: ExchangeScheduleContext;
  /** The next extra exchange of a newcomer, and the pause before it. */
  #catchUp: { atMs: number; waitMs: number };
  #periods: number;

  readonly frames: FrameHandlers = {
    probe: ({ address }, { fingerprint }, now) => {
      if (fingerprint !== undefined && address !== undefined)
        this.#context.exchangePartner.onBegun(address, now);
    },
  };

  readonly facts: FactHandlers = {
    period: (_, now) => this.#onPeriod(now),
    "probe-answered": ({ address }, now) => this.#context.exchangePartner.onAnswered(address, now),
  };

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
  #onPeriod(now: number): void {
    const { exchangePartner, massJoin, exchanges, random, timing } = this.#context;
    exchangePartner.prune();
    if (massJoin.postponedUntilMs(now) !== undefined) return;
    this.#periods += 1;
    const isFar = this.#periods % FAR_EXCHANGE_PERIODS === 0;
    const far = isFar ? exchangePartner.untouchedFar(random) : undefined;
    const address = far ?? exchangePartner.dueNeighbour(timing.pingPeriodMs, now);
    if (address === undefined) return;
    if (far !== undefined) exchangePartner.touch(far, now);
    exchanges.begin(address, now);
  }

  /**
   * A newcomer's first list lacks the peers that started with it. It is nobody's neighbour yet, so rumors miss it too.
   * It asks again, with growing pauses.
   */
  onTimeout(now: number): void {
    if (now < this.#catchUp.atMs) return;
    const { exchangePartner, massJoin, exchanges, timing } = this.#context;
    this.#catchUp.atMs = massJoin.postponedUntilMs(now) ?? now;
    if (now < this.#catchUp.atMs) return;
    const { waitMs } = this.#catchUp;
    const isLast = 2 * waitMs >= timing.pingPeriodMs;
    const atMs = isLast ? Number.POSITIVE_INFINITY : now + 2 * waitMs;
    this.#catchUp = { atMs, waitMs: 2 * waitMs };
    const address = exchangePartner.dueNeighbour(waitMs, now);
    if (address !== undefined) exchanges.begin(address, now);
  }
}
