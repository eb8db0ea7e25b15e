// Turns failures of gRPC and of the operating system into a GossipError that says what to do.

import { GossipError, type GossipErrorCode } from "../base/core/errors.js";
import { parseAddress } from "../base/core/members/address.js";
import { descriptorAdvice } from "../base/system/descriptors.js";
import { type GrpcStatus, STATUS, statusName } from "./grpc-status.js";
import type { LinkEnd } from "./transport.js";

/**
 * The maximum length of a failure reason that is quoted in an error message. Longer reasons from the remote side, or
 * from gRPC, are truncated.
 */
const MAX_REASON_LENGTH = 200;

/** The error of a call that ended with a gRPC status other than OK. */
export function callError(address: string, cause: GrpcStatus): GossipError {
  const reason = callFailure(address, cause);
  return new GossipError(callErrorCode(cause), `${address}: ${reason}`, { cause });
}

/** Converts a gRPC status other than OK into the reason why a link ended. */
export function linkEnd(address: string, cause: GrpcStatus): LinkEnd {
  // Report the link as `unserved` only if a gRPC server said that it lacks the method. An HTTP 404 from an ordinary web
  // server also maps to UNIMPLEMENTED, but that server is not a peer at all.
  if (cause.code === STATUS.UNIMPLEMENTED && cause.isOfHttp !== true) return { type: "unserved" };
  if (cause.code === STATUS.FAILED_PRECONDITION) {
    return { type: "refused", reason: shortReason(address, cause.details) };
  }
  return { type: "broken", error: callError(address, cause) };
}

function callErrorCode(cause: GrpcStatus): GossipErrorCode {
  if (cause.code === STATUS.UNAVAILABLE) return "CALL_UNREACHABLE";
  if (cause.code === STATUS.DEADLINE_EXCEEDED) return "CALL_TIMEOUT";
  if (cause.code === STATUS.UNIMPLEMENTED) return "CALL_UNSUPPORTED";
  return "CALL_FAILED";
}

function callFailure(address: string, cause: GrpcStatus): string {
  const reason = shortReason(address, cause.details);
  const name = statusName(cause.code);
  if (reason === "") return name;
  return cause.code === STATUS.UNAVAILABLE ? reason : `${name}: ${reason}`;
}

/**
 * Prepares the details of a gRPC status for use in an error message: removes control characters and truncates the text.
 * The details may be arbitrary text from the remote side.
 */
function shortReason(address: string, details: string): string {
  const text = details.replace(/[\s\p{Cc}]+/gu, " ").trim();
  const reason = withoutAddress(text, address);
  if (reason.length <= MAX_REASON_LENGTH) return reason;
  return `${reason.slice(0, MAX_REASON_LENGTH).toWellFormed()}…`;
}

/**
 * Strips a trailing address from Node's error text, because our message already starts with it. Node writes an IPv6
 * address without brackets.
 */
function withoutAddress(text: string, address: string): string {
  const parts = parseAddress(address);
  if (parts === undefined) return text;
  const suffix = ` ${parts.host}:${parts.port}`;
  return text.endsWith(suffix) ? text.slice(0, -suffix.length) : text;
}

/** The error of a link whose remote certificate is no longer valid. */
export function expiredError(from: string): GossipError {
  const message = `${from}: the link ends because the peer's certificate is no longer valid: renew it there`;
  return new GossipError("CALL_UNREACHABLE", message);
}

/** Creates the error for a failure to listen on an address. */
export function listenError(address: string, cause: NodeJS.ErrnoException): GossipError {
  if (cause.code === "EADDRINUSE") {
    const message = `${address} is in use: stop the process that listens there, or choose another port (0 is any free one)`;
    return new GossipError("ADDRESS_IN_USE", message, { cause });
  }
  const advice =
    cause.code === "EACCES"
      ? "choose a port above 1023, or run with the right to listen there"
      : (descriptorAdvice(cause.code) ?? "choose an address of this machine");
  const message = `cannot listen on ${address} (${cause.code ?? cause.message}): ${advice}`;
  return new GossipError("LISTEN_FAILED", message, { cause });
}
