// The package's public error class, which carries a code from GOSSIP_ERROR_CODES. The comments on the codes are copied
// into the table in docs/reference/api.md.

/** Every code that a {@link GossipError} can carry. Each is explained under docs/reference/api.md#errors. */
export const GOSSIP_ERROR_CODES = [
  /** An option is unknown, missing, of the wrong type or out of range. The message names it. */
  "INVALID_OPTION",
  /** An address is not `host:port`, or cannot be dialled. Write `name:7946` or `[::1]:7946`. */
  "INVALID_ADDRESS",
  /** The name or the metadata is malformed, or exceeds a limit. */
  "INVALID_INFO",
  /**
   * A certificate or key is unreadable, the two do not match, or the certificate does not match the advertised address.
   * A failed reload changes nothing.
   */
  "INVALID_TLS",
  /** Another socket listens at `address`. Choose another port, or set `listenRetryMs`. */
  "ADDRESS_IN_USE",
  /** Another running peer uses this `dataDir`. Give each peer its own. */
  "DATA_DIR_IN_USE",
  /** `address` is not an address of this machine, or the process may not use the port. */
  "LISTEN_FAILED",
  /**
   * A DNS name did not resolve, or a seed source found no address. For a seed's name, this error is the `cause` of a
   * `SEED_UNREACHABLE` error.
   */
  "LOOKUP_FAILED",
  /** A one-off peer met no member. Or the seed passed to `addSeed` did not answer, and the peer keeps dialling it. */
  "SEED_UNREACHABLE",
  /** The number of seeds exceeds `limits.maxSeeds`. A few seeds are enough. */
  "TOO_MANY_SEEDS",
  /** The address is not a known member, live or dead. */
  "UNKNOWN_MEMBER",
  /** `forget` was called for a live member. Stop that member first. */
  "MEMBER_LIVE",
  /** The remote peer did not answer the call in time. */
  "CALL_TIMEOUT",
  /** The member is dead, the connection failed, or no member is available to serve the call. */
  "CALL_UNREACHABLE",
  /**
   * The program at the called address does not implement the gRPC method: it is a legacy peer, or not a peer at all.
   */
  "CALL_UNSUPPORTED",
  /** The remote side ended the call with an error that no other code covers. See the remote side's log. */
  "CALL_FAILED",
  /** A request, or a call to a store, got no answer. `reason` says whether the handler may have run. */
  "REQUEST_FAILED",
  /**
   * The member does not own the key, or the key has no owner. A request's handler did not run, but a write to a store
   * may have been applied. Use `requestOwner`, or retry.
   */
  "NOT_OWNER",
  /** A wait such as `ready` or `waitFor` timed out. The message says what was missing. */
  "NOT_READY",
  /** A value is too large, cannot be encoded, or does not match its schema. */
  "INVALID_VALUE",
  /**
   * This peer's subscriptions, handlers, shards and presence entries together exceed the registry's size limit, or one
   * entry is too large.
   */
  "REGISTRY_FULL",
  /** A map exceeds `limits.maxMapBytes`, or all maps together exceed eight times that (at least 256 MiB). Raise the limit. */
  "MAP_FULL",
  /**
   * A store is full, or its process is short of memory. Raise `maxBytes` or the memory, give keys a lifetime, or set
   * `whenFull`.
   */
  "STORE_FULL",
  /** The publishing rate or queue limit was exceeded, and the message was not sent. Retry later. */
  "TOO_MANY_MESSAGES",
  /**
   * A shard's `open`, `close` or `merge`, or a singleton's function, threw or took too long. Also used when a shard
   * closes before a handler has finished.
   */
  "SHARD_FAILED",
  /**
   * The state of a shard, or part of a store's data, was lost, or could not be handed over or saved. The message gives
   * the cause.
   */
  "STATE_LOST",
  /** A singleton's lease cannot be read or written, or was lost. The singleton keeps trying. */
  "LEASE_FAILED",
  /** The peer has stopped or is leaving. Start a new one. */
  "STOPPED",
] as const;

/** One of {@link GOSSIP_ERROR_CODES}. */
export type GossipErrorCode = (typeof GOSSIP_ERROR_CODES)[number];

/**
 * Why a request failed. The reason also shows whether the request's handler ran. With `not-sent`, `no-handler`,
 * `refused` and `unsupported`, the handler did not run. With `handler-failed`, it ran and failed. With `timed-out`,
 * `member-failed` and `member-left`, it may have run.
 */
export type FailureReason =
  /** The member is not live or is leaving, no link to it could be opened, or too many requests are pending. */
  | "not-sent"
  /** The member has no handler for requests of that name. */
  | "no-handler"
  /** The handler is overloaded, or rejects the value. */
  | "refused"
  /** The handler ran and failed. */
  | "handler-failed"
  /** No answer arrived within `timeoutMs`. */
  | "timed-out"
  /** The member failed before it answered. */
  | "member-failed"
  /** The member left before it answered. */
  | "member-left"
  /** The member is a legacy peer, or runs a version that lacks a feature that the request needs. */
  | "unsupported";

/**
 * Marks the errors of every loaded copy of this class, for `instanceof`. `Symbol.for` returns the same symbol in all
 * realms.
 */
const BRAND = Symbol.for("gossip.GossipError");

/** The optional fields of a {@link GossipError}. */
export interface GossipErrorOptions {
  /** The underlying error. */
  readonly cause?: unknown;
  /** Why the request failed. */
  readonly reason?: FailureReason | undefined;
  /** The `code` of the handler's error. */
  readonly handlerCode?: string | undefined;
}

/**
 * The error class that this package throws or rejects with. Branch on `code` in programs. `message` is for people, and
 * says what to do. `cause` is the underlying error, if there is one.
 *
 * `instanceof` recognises errors from every copy of this package in the process, including a copy that a test runner
 * loaded into a separate VM context.
 */
export class GossipError extends Error {
  /** Always `"GossipError"`. */
  override readonly name = "GossipError";

  /** What went wrong, for programs to branch on. */
  readonly code: GossipErrorCode;

  /** For REQUEST_FAILED: why the request failed. The reason also shows whether the handler may have run. */
  readonly reason?: FailureReason;

  /** For a request whose handler failed: the `code` of the handler's error, if it has one. */
  readonly handlerCode?: string;

  /** Creates an error, for example in a test double. */
  constructor(code: GossipErrorCode, message: string, options: GossipErrorOptions = {}) {
    super(message, "cause" in options ? { cause: options.cause } : undefined);
    this.code = code;
    if (options.reason !== undefined) this.reason = options.reason;
    if (options.handlerCode !== undefined) this.handlerCode = options.handlerCode;
  }
}

Object.defineProperty(GossipError.prototype, BRAND, { value: true });
Object.defineProperty(GossipError, Symbol.hasInstance, {
  value(this: unknown, thrown: unknown): boolean {
    // For a subclass, use the standard `instanceof` check of the prototype chain.
    if (this !== GossipError) return Function.prototype[Symbol.hasInstance].call(this, thrown);
    return typeof thrown === "object" && thrown !== null && BRAND in thrown;
  },
});

/** The error message for a dialled server that echoes back the bytes it receives, and therefore is not a peer. */
export const ECHO = "the port echoes what it receives, so no peer listens there";

/** Creates the error for a call that is made after the peer has stopped or begun to leave. */
export function stopped(): GossipError {
  return new GossipError("STOPPED", "the peer has stopped or is leaving: start a new one");
}
