// The one error class of the package. Every rejection that a user can meet is a GossipError with
// a code from GOSSIP_ERROR_CODES; docs/ERRORS.md lists them, and a test compares the two.

/**
 * Every code that a {@link GossipError} can carry. docs/ERRORS.md says for each what happened and
 * what to do.
 */
export const GOSSIP_ERROR_CODES = [
  "INVALID_OPTION",
  "INVALID_ADDRESS",
  "INVALID_INFO",
  "INVALID_TLS",
  "ADDRESS_IN_USE",
  "DATA_DIR_IN_USE",
  "LISTEN_FAILED",
  "LOOKUP_FAILED",
  "SEED_UNREACHABLE",
  "TOO_MANY_SEEDS",
  "UNKNOWN_MEMBER",
  "MEMBER_LIVE",
  "CALL_TIMEOUT",
  "CALL_UNREACHABLE",
  "CALL_UNSUPPORTED",
  "CALL_FAILED",
  "REQUEST_FAILED",
  "NOT_OWNER",
  "NOT_READY",
  "INVALID_VALUE",
  "TOO_MANY_MESSAGES",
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
  /** The member speaks the protocol of the original program, or a version without requests. */
  | "unsupported";

/** What all copies of the class have, of whatever realm: symbols of this registry are shared. */
const BRAND = Symbol.for("gossip.GossipError");

/** What a {@link GossipError} may tell beside its code and message. */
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
export const ECHO = "it sends back what it is sent: no peer is there";
