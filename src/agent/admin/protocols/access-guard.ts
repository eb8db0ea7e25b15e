// Authorizes the admin calls that change state (actions) or show the application's data. On loopback any caller may make
// them, unless a token or TLS is set. Otherwise the caller needs the token or a client certificate.

import { createHash, timingSafeEqual } from "node:crypto";
import type { DescMethod } from "@bufbuild/protobuf";
import { MethodOptions_IdempotencyLevel } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError } from "@connectrpc/connect";
import { type Logger, monotonicMs, RateLimit } from "gossip/internal/peer.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import { isOnLoopback, type ResolvedAdminOptions } from "../common/options.js";
import type { CertifiedCallers } from "../http/certified-callers.js";
import type { AdminRequest } from "../http/http-messages.js";

/** The rate limit for log lines about admin calls that were refused for lack of credentials. */
const MAX_LINES_PER_SECOND = 10;

/**
 * The methods that need no credentials, because they show only members and statistics. New methods are guarded by
 * default.
 */
const OPEN_METHODS: ReadonlySet<string> = new Set<keyof typeof AdminService.method>([
  "diagnose",
  "explain",
  "getHealth",
  "getInfo",
  "getKeySpread",
  "getOwners",
  "getRedisStatus",
  "getStats",
  "getStatsHistory",
  "listLinks",
  "listMembers",
  "listShards",
  "listStores",
  "measureRoundTrip",
  "watchEvents",
  "watchMembers",
  "watchReach",
]);

const NO_CREDENTIALS =
  "this agent is read-only and listens beyond loopback, so it shows no messages, maps or presence: give it a token (--admin-token-file), or use --join";

export class AccessGuard {
  readonly #tokenHash: Buffer | undefined;
  readonly #takesCertificates: boolean;
  readonly #isOnLoopback: boolean;
  readonly #callers: CertifiedCallers;
  readonly #logger: Logger;
  readonly #lines = new RateLimit(MAX_LINES_PER_SECOND, monotonicMs());

  constructor(options: ResolvedAdminOptions, callers: CertifiedCallers, logger: Logger) {
    this.#tokenHash = options.token === undefined ? undefined : hashOf(options.token);
    this.#takesCertificates = options.tls !== undefined;
    this.#isOnLoopback = isOnLoopback(options.address);
    this.#callers = callers;
    this.#logger = logger;
  }

  /** Returns the error for a caller that may not call the method. It reads only the request's headers. */
  refusal(method: DescMethod, request: AdminRequest): ConnectError | undefined {
    if (method.parent !== AdminService || OPEN_METHODS.has(method.localName)) return undefined;
    if (this.#tokenHash === undefined && !this.#takesCertificates) {
      // Without a token or TLS, a service beyond loopback is read-only. Let actions pass, because their methods refuse
      // them.
      if (this.#isOnLoopback || isAction(method)) return undefined;
      return new ConnectError(NO_CREDENTIALS, Code.PermissionDenied);
    }
    const { authorization } = request.headers;
    if (this.#callers.isCertified(request) || this.#isToken(authorization)) return undefined;
    if (this.#lines.take(monotonicMs())) {
      const { name } = method;
      this.#logger.warn(
        { method: name },
        `refused the call ${name}: no valid token or certificate`,
      );
    }
    return new ConnectError(this.#advice(authorization !== undefined), Code.Unauthenticated);
  }

  /**
   * Whether the `Authorization` header holds the admin token. It compares hashes, so that the time taken does not
   * depend on the token or its length.
   */
  #isToken(authorization = ""): boolean {
    const [, token] = /^Bearer +(\S+) *$/i.exec(authorization) ?? [];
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
    return `this agent requires authentication for actions and data: give ${ways.join(" or ")}`;
  }
}

/** Whether a method can change state. Health and reflection only read. */
export function isAction({ parent, idempotency }: DescMethod): boolean {
  return parent === AdminService && idempotency !== MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS;
}

function hashOf(token: string): Buffer {
  return createHash("sha256").update(token).digest();
}
