// A check that calls grpc.health.v1 without TLS, and passes while the service reports SERVING.

import type { Duplex } from "node:stream";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { MAX_TIMER_MS, thrownText } from "gossip/internal/peer.js";
import {
  Health,
  HealthCheckResponse_ServingStatus as Status,
} from "../../gen/grpc/health/v1/health_pb.js";
import { directConnection } from "../common/direct-connection.js";
import type { CheckResult } from "./service-health.js";

const MAX_ANSWER_BYTES = 4_096;

/** Checks the whole server for a target `host:port`, or one service for `host:port/service`. */
export async function checkByGrpc(target: string, signal: AbortSignal): Promise<CheckResult> {
  const { host, hostname, port, pathname } = new URL(`grpc://${target}`);
  const baseUrl = `http://${host}`;
  let sessionManager: Http2SessionManager | undefined;
  try {
    const socket = await connect(hostname, port, signal);
    sessionManager = new Http2SessionManager(baseUrl, {}, { createConnection: () => socket });
    const transport = createGrpcTransport({
      baseUrl,
      sessionManager,
      readMaxBytes: MAX_ANSWER_BYTES,
    });
    const { status } = await createClient(Health, transport).check(
      { service: pathname.slice(1) },
      { signal },
    );
    if (status === Status.SERVING) return { type: "passing" };
    const name = Object.entries(Status).find(([, value]) => value === status)?.[0];
    return { type: "failing", reason: name ?? `status ${status}` };
  } catch (error) {
    return { type: "failing", reason: thrownText(error) };
  } finally {
    sessionManager?.abort();
  }
}

/** Opens the connection. It needs no timeout, because the check's own timeout aborts `signal`. */
function connect(host: string, port: string, signal: AbortSignal): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    directConnection({ timeoutMs: MAX_TIMER_MS, signal })({ host, port }, (error, socket) => {
      if (error === null) resolve(socket);
      else reject(error);
    });
  });
}
