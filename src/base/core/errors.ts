// The one error class of the package, with a code from GOSSIP_ERROR_CODES.
// The comments on the codes are the table in docs/reference/api.md.

/** Every code that a {@link GossipError} can carry. docs/reference/api.md explains each. */
export const GOSSIP_ERROR_CODES = [
  /** An option is unknown, missing, of the wrong type or out of range. The message names it. */
  "INVALID_OPTION",
  /** An address is not `host:port`, or cannot be dialled. Write `name:7946` or `[::1]:7946`. */
  "INVALID_ADDRESS",
  /** The name or the metadata is malformed, or exceeds a limit. */
  "INVALID_INFO",
  /**
   * A certificate or key is unreadable, or does not match the other or the advertised address. A
   * failed reload changes nothing.
   */
  "INVALID_TLS",
  /** Another socket listens at `address`. Choose another port, or set `listenRetryMs`. */
  "ADDRESS_IN_USE",
  /** Another running peer uses this `dataDir`. Give each peer its own. */
  "DATA_DIR_IN_USE",
  /** `address` is not an address of this machine, or the process may not use the port. */
  "LISTEN_FAILED",
  /** A DNS name did not resolve. This is the `cause` of `SEED_UNREACHABLE`. */
  "LOOKUP_FAILED",
  /** The seed did not answer `addSeed`. The peer keeps dialling it. */
  "SEED_UNREACHABLE",
  /** The seeds exceed `limits.maxSeeds`. A few are enough. */
  "TOO_MANY_SEEDS",
  /** The address is not a known member, live or dead. */
  "UNKNOWN_MEMBER",
  /** `forget` was called for a live member. Stop that member first. */
  "MEMBER_LIVE",
  /** The other side did not answer in time. */
  "CALL_TIMEOUT",
  /** The member is dead, the connection failed, or no member serves. */
  "CALL_UNREACHABLE",
  /** The program at that address lacks the method: it is a legacy peer, or not a peer. */
  "CALL_UNSUPPORTED",
  /** The other side ended the call with another error. See its log. */
  "CALL_FAILED",
  /** A request, or a call to a store, got no answer. `reason` says whether the handler may have run. */
  "REQUEST_FAILED",
  /** The member does not own the key, or nobody does. No handler ran, but a store's write may have happened. Use `requestOwner`, or retry. */
  "NOT_OWNER",
  /** A wait such as `ready` or `waitFor` timed out. The message says what was missing. */
  "NOT_READY",
  /** A value is too large, cannot be encoded, or does not match its schema. */
  "INVALID_VALUE",
  /** This peer's subscriptions, handlers, shards and presence exceed their limit in bytes. */
  "REGISTRY_FULL",
  /** A map exceeds `limits.maxMapBytes`, or all maps together exceed eight times that (at least 256 MiB). Raise the limit. */
  "MAP_FULL",
  /** A store or its process has no room. Raise `maxBytes` or the memory, give keys a lifetime, or set `whenFull`. */
  "STORE_FULL",
  /** Publishing outran its limit, and the message was not sent. Retry later. */
  "TOO_MANY_MESSAGES",
  /** A shard's `open` or `close`, or a singleton's function, threw or took too long. */
  "SHARD_FAILED",
  /** The state of a shard, or a part of a store, reached no next holder. The message names the shards and the cause. */
  "STATE_LOST",
  /** A singleton's lease cannot be read or written, or was lost. The singleton keeps trying. */
  "LEASE_FAILED",
  /** The peer has stopped or is leaving. Start a new one. */
  "STOPPED",
] as const;

/** One of {@link GOSSIP_ERROR_CODES}. */
export type GossipErrorCode = (typeof GOSSIP_ERROR_CODES)[number];

/**
 * Why a request has no answer. With `not-sent`, `no-handler`, `refused` and `unsupported` nothing ran; with
 * `handler-failed` the handler ran, and failed; with `timed-out`, `member-failed` and `member-left` it may
 * have run.
 */
export type FailureReason =
  /** No link to the member could be opened, or the member is not live. */
  | "not-sent"
  /** Nothing handles requests of that name there. */
  | "no-handler"
  /** The handler is overloaded, or rejects the value. */
  | "refused"
  | "handler-failed"
  | "timed-out"
  | "member-failed"
  | "member-left"
  /** The member is a legacy peer, or its version has no requests. */
  | "unsupported";

/** What all copies of the class have, of whatever realm: symbols of this registry are shared. */
const BRAND = Symbol.for("gossip.GossipError");

/** The optional fields of a {@link GossipError}. */
export interface GossipErrorOptions {
  /** The error underneath. */
  readonly cause?: unknown;
  readonly reason?: FailureReason | undefined;
  readonly handlerCode?: string | undefined;
}

/**
 * The only error that this package throws or rejects with. `code` is for programs, `message` is
 * for people and says what to do, `cause` is the error underneath, where there is one.
 *
 * `instanceof` holds for the errors of every copy of this package in a process, also of one that a test
 * runner loaded into a context of its own.
 */
export class GossipError extends Error {
  /** Always `"GossipError"`. */
  override readonly name = "GossipError";

  /** What went wrong, for programs to branch on. */
  readonly code: GossipErrorCode;

  /** For REQUEST_FAILED: why the request failed, which also tells whether it may have run. */
  readonly reason?: FailureReason;

  /** For a request whose handler failed: the `code` of the handler's error, if it has one. */
  readonly handlerCode?: string;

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
    // A class that extends this one is asked for as classes are.
    if (this !== GossipError) return Function.prototype[Symbol.hasInstance].call(this, thrown);
    return typeof thrown === "object" && thrown !== null && BRAND in thrown;
  },
});

/** Why a server is no peer that gives back whatever it is told. */
export const ECHO = "the port echoes what it receives, so no peer listens there";

/** The error for a call that comes too late. */
export function stopped(): GossipError {
  return new GossipError("STOPPED", "the peer has stopped or is leaving: start a new one");
}
