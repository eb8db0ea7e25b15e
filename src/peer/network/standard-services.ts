// The services for gRPC tools on a peer's own port: the health check and reflection.

import { CONTRACTS } from "../../gen/contracts.js";
import { SEED_SERVICE } from "../../legacy/legacy-dialect.js";
import { NATIVE_SERVICE } from "../../membership/codec/native-dialect.js";
import {
  HEALTH_CHECK_METHOD,
  HEALTH_WATCH_METHOD,
  readHealthRequest,
  writeHealthResponse,
} from "../../transport/services/health-check.js";
import {
  REFLECTION_METHODS,
  ServerReflection,
} from "../../transport/services/server-reflection.js";
import type { StreamRefusal, StreamService } from "../../transport/transport.js";
import { HealthChecks } from "./grpc-health.js";
import type { ServedHealth } from "./peer-health.js";

const MALFORMED: StreamRefusal = { type: "malformed", reason: "the request cannot be read" };

/** Creates the gRPC health checks for the services on the peer's own port. */
export function healthChecksOf(health: () => ServedHealth, shutdown: AbortSignal): HealthChecks {
  return new HealthChecks([SEED_SERVICE, NATIVE_SERVICE], health, shutdown);
}

/** Returns the gRPC health check and server reflection services. */
export function standardServices(checks: HealthChecks): readonly StreamService[] {
  return [checkService(checks), watchService(checks), ...reflectionServices()];
}

function checkService(checks: HealthChecks): StreamService {
  return {
    method: HEALTH_CHECK_METHOD,
    async *serve(requests) {
      const service = await firstService(requests);
      if (service === undefined) return MALFORMED;
      const status = checks.status(service);
      if (status === "unknown-service") {
        return { type: "not-found", reason: `${service} is not served here` };
      }
      yield writeHealthResponse(status);
      return undefined;
    },
  };
}

function watchService(checks: HealthChecks): StreamService {
  return {
    method: HEALTH_WATCH_METHOD,
    async *serve(requests, signal) {
      const service = await firstService(requests);
      if (service === undefined) return MALFORMED;
      for await (const status of checks.watch(service, signal)) yield writeHealthResponse(status);
      return undefined;
    },
  };
}

/** Creates a gRPC method that refuses every call with the given reason. */
export function refusedService(
  method: string,
  reason: string,
  onRefused: () => void,
): StreamService {
  return {
    method,
    // biome-ignore lint/correctness/useYield: it has nothing to answer but why.
    async *serve() {
      onRefused();
      return { type: "refused", reason };
    },
  };
}

/**
 * Returns the service name in the first request of a health check call, or undefined if there is no readable request.
 */
async function firstService(requests: AsyncIterable<Uint8Array>): Promise<string | undefined> {
  for await (const request of requests) return readHealthRequest(request);
  return undefined;
}

function reflectionServices(): readonly StreamService[] {
  let reflection: ServerReflection | undefined;
  return REFLECTION_METHODS.map((method) => ({
    method,
    async *serve(requests) {
      for await (const request of requests) {
        reflection ??= new ServerReflection(CONTRACTS);
        const answer = reflection.answer(request);
        if (answer === undefined) return MALFORMED;
        yield answer;
      }
      return undefined;
    },
  }));
}
