// Authorizes admin actions, the calls that can change state. On loopback any caller may perform them, unless a token or
// TLS is set. Otherwise the caller needs the token or a client certificate.

import { createHash, timingSafeEqual } from "node:crypto";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Logger, monotonicMs, RateLimit } from "gossip/internal/peer.js";

/** The rate limit for log lines about admin calls that were refused for lack of credentials. */
const MAX_LINES_PER_SECOND = 10;

/** The credentials that the guard accepts, and its logger. */
export interface ActionGuardOptions {
  readonly token: string | undefined;
  /** Whether a client certificate is accepted as an alternative to the token. */
  readonly takesCertificates: boolean;
  readonly logger: Logger;
}

/** Checks the caller's credentials for each admin call that can change state (an action). */
export class ActionGuard {
  readonly #tokenHash: Buffer | undefined;
  readonly #takesCertificates: boolean;
  readonly #logger: Logger;
  readonly #lines = new RateLimit(MAX_LINES_PER_SECOND, monotonicMs());

  constructor({ token, takesCertificates, logger }: ActionGuardOptions) {
    this.#tokenHash = token === undefined ? undefined : hashOf(token);
    this.#takesCertificates = takesCertificates;
    this.#logger = logger;
  }

  /** Throws `Unauthenticated` if the caller is not authorized to make admin calls that change state. */
  check(method: string, authorization: string | null, isCertified: boolean): void {
    if (this.#tokenHash === undefined && !this.#takesCertificates) return;
    if (this.#takesCertificates && isCertified) return;
    if (this.#tokenHash !== undefined && this.#isToken(authorization)) return;
    if (this.#lines.take(monotonicMs())) {
      this.#logger.warn({ method }, `refused the action ${method}: no valid token or certificate`);
    }
    throw new ConnectError(this.#advice(authorization !== null), Code.Unauthenticated);
  }

  /**
   * Whether the `Authorization` header holds the admin token. It compares hashes, so that the time taken does not
   * depend on the token or its length.
   */
  #isToken(authorization: string | null): boolean {
    const [, token] = /^Bearer +(\S+) *$/i.exec(authorization ?? "") ?? [];
    const given = hashOf(token ?? "");
    return this.#tokenHash !== undefined && timingSafeEqual(given, this.#tokenHash);
  }

  #advice(hasToken: boolean): string {
    const token =
      "the token of the agent (--admin-token-file, or the header Authorization: Bearer)";
    const certificate = "a certificate of its CA (--tls-cert and --tls-key)";
    if (hasToken && this.#tokenHash !== undefined) {
      return `the token does not match this agent's: give ${token}`;
    }
    const ways = [
      ...(this.#tokenHash === undefined ? [] : [token]),
      ...(this.#takesCertificates ? [certificate] : []),
    ];
    return `this agent requires authentication for actions: give ${ways.join(" or ")}`;
  }
}

function hashOf(token: string): Buffer {
  return createHash("sha256").update(token).digest();
}
