// The options of the admin service, with their defaults and validation.

import type { Logger, TlsOptions } from "gossip";
import {
  addressHint,
  checkedOptions,
  GossipError,
  isLoopback,
  isTlsOptions,
  parseListenAddress,
  SILENT_LOGGER,
  shownValue,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import { type AdminLimits, DEFAULT_ADMIN_LIMITS } from "./limits.js";

export const DEFAULT_ADMIN_PORT = 7980;
/** Where the admin service listens by default. */
export const DEFAULT_ADMIN_ADDRESS = `127.0.0.1:${DEFAULT_ADMIN_PORT}`;

/** The options of {@link startAdmin}. */
export interface AdminOptions {
  /**
   * The `host:port` to listen on. Default `127.0.0.1:7980`. Any address but loopback needs
   * {@link AdminOptions.token}, {@link AdminOptions.tls} or {@link AdminOptions.isReadOnly}.
   */
  readonly address?: string | undefined;
  /**
   * Additional host names that are accepted in the `Host` header, without a port. Loopback and the bound address are
   * always allowed. Default none.
   */
  readonly allowedHosts?: readonly string[] | undefined;
  /**
   * The bearer token that a client needs for actions, such as leaving or cordoning, and to read messages, maps and
   * presence, even on loopback: 16 to 1,024 characters without spaces. Default none. Without TLS it travels in plain
   * text.
   */
  readonly token?: string | undefined;
  /**
   * Serves TLS 1.3. Default none. A client with a certificate from `ca` may do all that the token allows. Members and
   * statistics need no certificate.
   */
  readonly tls?: TlsOptions | undefined;
  /** Whether to refuse all actions, such as leaving or cordoning, and allow only reading. Default false. */
  readonly isReadOnly?: boolean | undefined;
  /** Whether callers that are authorized for actions can also read and write the keys of stores. Default false. */
  readonly hasStoreAccess?: boolean | undefined;
  /**
   * Whether the dashboard shows the keys and values of stores to users who are authorized for actions. It needs
   * `hasStoreAccess`. Default false.
   */
  readonly hasStoreBrowsing?: boolean | undefined;
  /**
   * The directory of the dashboard's files, for bundled applications. Default: this package's. Every file in it is
   * served without authentication.
   */
  readonly dashboardDir?: string | undefined;
  /** Overrides of {@link DEFAULT_ADMIN_LIMITS}. */
  readonly limits?: Partial<AdminLimits> | undefined;
  /** A logger with pino's `debug`, `info`, `warn` and `error`. Default: no logging. */
  readonly logger?: Logger | undefined;
}

/** Options with every default filled in and everything checked. */
export interface ResolvedAdminOptions {
  readonly address: string;
  readonly allowedHosts: readonly string[];
  readonly token: string | undefined;
  readonly tls: TlsOptions | undefined;
  readonly isReadOnly: boolean;
  readonly hasStoreAccess: boolean;
  readonly hasStoreBrowsing: boolean;
  readonly dashboardDir: string | undefined;
  readonly limits: AdminLimits;
  readonly logger: Logger;
}

const limitEntries = Object.fromEntries(
  Object.keys(DEFAULT_ADMIN_LIMITS).map((name) => {
    const message = `must be a whole number from 1 to ${2 ** 31 - 1}`;
    const limit = v.pipe(
      v.number(message),
      v.integer(message),
      v.minValue(1, message),
      v.maxValue(2 ** 31 - 1, message),
    );
    return [name, v.optional(limit)];
  }),
);

const TOKEN = /^[\x21-\x7e]{16,1024}$/;

const SCHEMA = v.strictObject({
  address: v.optional(v.string("must be a string like 127.0.0.1:7980")),
  allowedHosts: v.optional(
    v.array(
      v.pipe(
        v.string("must be a string like gossip.internal"),
        v.regex(/^(\[[\da-f:.]+\]|[\w.-]+)$/i, "must be a name or an address without a port"),
      ),
      "must be an array",
    ),
  ),
  token: v.optional(
    v.pipe(
      v.string("must be a string"),
      v.check((token) => TOKEN.test(token), "must have 16 to 1,024 characters without spaces"),
    ),
  ),
  tls: v.optional(
    v.custom<TlsOptions>(isTlsOptions, "must be { ca, cert, key }, each a file as PEM"),
  ),
  isReadOnly: v.optional(v.boolean("must be true or false")),
  hasStoreAccess: v.optional(v.boolean("must be true or false")),
  hasStoreBrowsing: v.optional(v.boolean("must be true or false")),
  dashboardDir: v.optional(v.pipe(v.string("must be a path"), v.nonEmpty("must be a path"))),
  limits: v.optional(v.strictObject(limitEntries)),
  logger: v.optional(v.custom<Logger>((value) => typeof value === "object", "must be a logger")),
});

/** Checks options and fills in the defaults; throws a {@link GossipError} that names the option. */
export function resolveAdminOptions(given: AdminOptions): ResolvedAdminOptions {
  const options: AdminOptions = checkedOptions(SCHEMA, given, optionError);
  const address = options.address ?? DEFAULT_ADMIN_ADDRESS;
  if (parseListenAddress(address) === undefined) {
    const message = `the admin address ${JSON.stringify(address)} is not a host:port to listen on: ${addressHint(address, DEFAULT_ADMIN_ADDRESS, DEFAULT_ADMIN_PORT)}`;
    throw new GossipError("INVALID_ADDRESS", message);
  }
  checkGuarded(address, options);
  const limits = Object.entries(options.limits ?? {}).filter(([, value]) => value !== undefined);
  return {
    address,
    allowedHosts: options.allowedHosts ?? [],
    token: options.token,
    tls: options.tls,
    isReadOnly: options.isReadOnly ?? false,
    hasStoreAccess: options.hasStoreAccess ?? false,
    hasStoreBrowsing: options.hasStoreBrowsing ?? false,
    dashboardDir: options.dashboardDir,
    limits: { ...DEFAULT_ADMIN_LIMITS, ...Object.fromEntries(limits) },
    logger: options.logger ?? SILENT_LOGGER,
  };
}

export function isOnLoopback(address: string): boolean {
  return isLoopback(parseListenAddress(address)?.host.toLowerCase() ?? "");
}

/** Rejects a configuration in which other hosts on the network could perform actions without credentials. */
function checkGuarded(address: string, { token, tls, isReadOnly }: AdminOptions): void {
  if (isOnLoopback(address) || isReadOnly === true || token !== undefined || tls !== undefined)
    return;
  const message = `admin: address ${address} is not loopback, so other machines could act through it: give token (--admin-token-file), tls (--tls-ca and the others), or isReadOnly (--read-only)`;
  throw new GossipError("INVALID_OPTION", message);
}

function optionError(issue: v.BaseIssue<unknown>, advice: string): GossipError {
  const name = v.getDotPath(issue) ?? "options";
  const fault =
    issue.type === "strict_object"
      ? `is not an option of the admin service: ${advice}`
      : `${issue.message} (it is ${shownValue(name, issue.received)})`;
  return new GossipError("INVALID_OPTION", `admin: ${name} ${fault}`);
}
