// Converts failures to gRPC and Connect errors: a code for programs, and a message for people.

import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import {
  GossipError,
  type GossipErrorCode,
  type Logger,
  thrownText,
} from "gossip/internal/peer.js";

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

/** Converts the failures of admin calls to gRPC and Connect errors, and logs unexpected failures. */
export function errorInterceptor(logger: Logger): Interceptor {
  return (next) => async (request) => {
    const told = (error: unknown): ConnectError => {
      const failure = adminError(error);
      // A method throws when its caller cancels, as the dashboard does at each new search.
      if (failure.code === Code.Internal && !request.signal.aborted) {
        const reason = thrownText(error);
        logger.error({ method: request.method.name, reason }, `an admin call failed: ${reason}`);
      }
      return failure;
    };
    try {
      const response = await next(request);
      if (!response.stream) return response;
      return {
        ...response,
        message: withConvertedErrors(response.message, told),
      };
    } catch (error) {
      throw told(error);
    }
  };
}

async function* withConvertedErrors<T>(
  stream: AsyncIterable<T>,
  told: (error: unknown) => ConnectError,
): AsyncGenerator<T> {
  let isSending = false;
  try {
    for await (const message of stream) {
      isSending = true;
      yield message;
      isSending = false;
    }
  } catch (error) {
    // Rethrow the error unchanged if it occurred while sending, because it then only means that the client has
    // disconnected.
    throw isSending ? error : told(error);
  }
}
