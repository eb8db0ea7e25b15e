// Counts and logs failed TLS handshakes, with certificates or with shared keys.

import { RateLimit } from "../../base/core/throttling/rate-limit.js";
import type { KindLogger } from "../../base/logger.js";
import { monotonicMs } from "../../base/platform-timers.js";
import { hostOf } from "../../base/repeated-log-lines.js";
import {
  TLS_REFUSAL_CAUSES,
  type TlsFailure,
  type TlsRefusalCause,
} from "../../transport/tls/tls-refusal.js";

/** The rate limit for log lines about failed handshakes. Failures above the limit are still counted. */
const MAX_LINES_PER_SECOND = 10;

/** A peer's TLS statistics. */
export interface TlsFigures {
  /** When this peer's own certificate expires, in milliseconds since 1970; undefined without TLS. */
  readonly certificateExpiresAt: number | undefined;
  /** TLS handshakes that this peer refused, by cause. */
  readonly tlsRefused: Readonly<Record<TlsRefusalCause, number>>;
  /** TLS handshakes that the other side aborted, usually because it rejected this peer's certificate. */
  readonly tlsRefusedByOthers: number;
}

/** The TLS statistics of a peer that does not use TLS. */
export const NO_TLS: TlsFigures = {
  certificateExpiresAt: undefined,
  tlsRefused: Object.fromEntries(
    TLS_REFUSAL_CAUSES.map((cause) => [cause, 0]),
  ) as TlsFigures["tlsRefused"],
  tlsRefusedByOthers: 0,
};

/** Counts and logs the failed handshakes of one port. */
export class HandshakeLog {
  /** This peer's advertised address, for log lines. Undefined until the address is known. */
  address: string | undefined;
  readonly #logger: KindLogger;
  readonly #refused = { ...NO_TLS.tlsRefused };
  readonly #lines = new RateLimit(MAX_LINES_PER_SECOND, monotonicMs());
  #refusedByOthers = 0;

  constructor(logger: KindLogger) {
    this.#logger = logger;
  }

  get figures(): TlsFigures {
    return {
      ...NO_TLS,
      tlsRefused: { ...this.#refused },
      tlsRefusedByOthers: this.#refusedByOthers,
    };
  }

  readonly onFailure = ({ cause, direction, from, reason }: TlsFailure): void => {
    if (cause === "by-other") this.#refusedByOthers += 1;
    else this.#refused[cause] += 1;
    if (!this.#lines.take(monotonicMs())) return;
    const fields = { address: this.address, cause, direction, from };
    const message =
      cause === "by-other" ? `TLS with ${from}: ${reason}` : `TLS refused ${from}: ${reason}`;
    this.#logger.warn(fields, message, `TLS ${cause} ${direction} ${hostOf(from)}`);
  };
}
