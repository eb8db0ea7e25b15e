// Converts failures to gRPC and Connect errors: a code for programs, and a message for people.

import { Code, ConnectError } from "@connectrpc/connect";
import { GossipError, type GossipErrorCode } from "gossip/internal/peer.js";

const CODES: Readonly<Record<GossipErrorCode, Code>> = {
  INVALID_OPTION: Code.InvalidArgument,
  INVALID_ADDRESS: Code.InvalidArgument,
  INVALID_INFO: Code.InvalidArgument,
  INVALID_TLS: Code.Internal,
  ADDRESS_IN_USE: Code.Internal,
  DATA_DIR_IN_USE: Code.Internal,
  LISTEN_FAILED: Code.Internal,
  LOOKUP_FAILED: Code.Unavailable,
  SEED_UNREACHABLE: Code.Unavailable,
  TOO_MANY_SEEDS: Code.ResourceExhausted,
  UNKNOWN_MEMBER: Code.NotFound,
  MEMBER_LIVE: Code.FailedPrecondition,
  CALL_TIMEOUT: Code.Unavailable,
  CALL_UNREACHABLE: Code.Unavailable,
  CALL_UNSUPPORTED: Code.Unavailable,
  CALL_FAILED: Code.Unavailable,
  NOT_OWNER: Code.FailedPrecondition,
  NOT_READY: Code.Unavailable,
  REQUEST_FAILED: Code.Aborted,
  INVALID_VALUE: Code.InvalidArgument,
  TOO_MANY_MESSAGES: Code.ResourceExhausted,
  REGISTRY_FULL: Code.ResourceExhausted,
  STORE_FULL: Code.ResourceExhausted,
  MAP_FULL: Code.ResourceExhausted,
  SHARD_FAILED: Code.Internal,
  STATE_LOST: Code.DataLoss,
  LEASE_FAILED: Code.Unavailable,
  STOPPED: Code.Unavailable,
};

/**
 * Converts an error to the `ConnectError` that the caller receives. Anything but a `ConnectError` or `GossipError`
 * becomes an internal error.
 */
export function adminError(error: unknown): ConnectError {
  if (error instanceof ConnectError) return error;
  if (error instanceof GossipError) return new ConnectError(error.message, CODES[error.code]);
  return new ConnectError("the agent failed: see its log", Code.Internal);
}
