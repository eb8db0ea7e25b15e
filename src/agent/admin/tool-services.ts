// The services for gRPC tools on the admin port: health checking and reflection.

import {
  create,
  type DescFile,
  type DescMessage,
  fromBinary,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import {
  HealthChecks,
  type Peer,
  type ReflectedFile,
  SERVING_STATUSES,
  ServerReflection,
  type ServingStatus,
} from "gossip/internal/peer.js";
import { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";
import {
  Health,
  type HealthCheckResponse,
  HealthCheckResponseSchema,
} from "../gen/grpc/health/v1/health_pb.js";
import {
  ServerReflection as ReflectionV1,
  ServerReflectionRequestSchema as RequestV1Schema,
  ServerReflectionResponseSchema as ResponseV1Schema,
} from "../gen/grpc/reflection/v1/reflection_pb.js";
import {
  ServerReflection as ReflectionV1alpha,
  ServerReflectionRequestSchema as RequestV1alphaSchema,
  ServerReflectionResponseSchema as ResponseV1alphaSchema,
} from "../gen/grpc/reflection/v1alpha/reflection_pb.js";
import { reflectedFile } from "./reflected-file.js";
import type { WatcherSlots } from "./watcher-slots.js";

const SERVED = [AdminService, Health, ReflectionV1, ReflectionV1alpha];

/** Adds both services to the admin port's router. */
export function addToolServices(router: ConnectRouter, peer: Peer, slots: WatcherSlots): void {
  addHealth(router, peer, slots);
  const reflection = new ServerReflection(filesOf(SERVED.map(({ file }) => file)));
  router.service(ReflectionV1, {
    serverReflectionInfo: answered(reflection, RequestV1Schema, ResponseV1Schema),
  });
  router.service(ReflectionV1alpha, {
    serverReflectionInfo: answered(reflection, RequestV1alphaSchema, ResponseV1alphaSchema),
  });
}

/** The files and their transitive imports. */
function filesOf(files: readonly DescFile[]): ReflectedFile[] {
  const all = new Set(files);
  for (const { dependencies } of all) for (const imported of dependencies) all.add(imported);
  return Array.from(all, reflectedFile);
}

/** Reflection works on encoded messages, which are the same in both versions. */
function answered<Request extends DescMessage, Response extends DescMessage>(
  reflection: ServerReflection,
  request: Request,
  response: Response,
) {
  return async function* (
    requests: AsyncIterable<MessageShape<Request>>,
  ): AsyncGenerator<MessageShape<Response>> {
    for await (const asked of requests) {
      const answer = reflection.answer(toBinary(request, asked));
      if (answer !== undefined) yield fromBinary(response, answer);
    }
  };
}

function healthResponse(status: ServingStatus): HealthCheckResponse {
  return create(HealthCheckResponseSchema, { status: SERVING_STATUSES[status] });
}

function addHealth(router: ConnectRouter, peer: Peer, slots: WatcherSlots): void {
  const checks = new HealthChecks(
    [AdminService.typeName],
    () => peer.health(),
    peer.runtime.shutdown,
  );
  async function* responses(service: string, signal: AbortSignal) {
    for await (const status of checks.watch(service, signal)) yield healthResponse(status);
  }
  router.service(Health, {
    check({ service }) {
      const status = checks.status(service);
      if (status !== "unknown-service") return healthResponse(status);
      throw new ConnectError(`${service} is not served here`, Code.NotFound);
    },
    watch: ({ service }, { signal }) => slots.hold(signal, responses(service, signal)),
  });
}
