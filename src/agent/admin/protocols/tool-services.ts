// The services for gRPC tools on the admin port: health checking and reflection.

import {
  create,
  createFileRegistry,
  type DescFile,
  fromBinary,
  fromJsonString,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import {
  HealthChecks,
  type Peer,
  type ReflectedFile,
  SERVING_STATUSES,
  ServerReflection,
  type ServingStatus,
} from "gossip/internal/peer.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import {
  Health,
  type HealthCheckResponse,
  HealthCheckResponseSchema,
} from "../../gen/grpc/health/v1/health_pb.js";
import { ServerReflection as ReflectionV1 } from "../../gen/grpc/reflection/v1/reflection_pb.js";
import type { WatcherSlots } from "../common/watcher-slots.js";
import { reflectedFile } from "./reflected-file.js";

/** Adds the gRPC health and reflection services to the admin port's router. */
export function addToolServices(router: ConnectRouter, peer: Peer, slots: WatcherSlots): void {
  addHealth(router, peer, slots);
  const versions = [ReflectionV1, reflectionV1alpha()];
  const files = [AdminService, Health, ...versions].map(({ file }) => file);
  const reflection = new ServerReflection(filesOf(files));
  for (const { method } of versions) {
    const { input, output } = method.serverReflectionInfo;
    router.rpc(method.serverReflectionInfo, async function* (requests) {
      for await (const request of requests) {
        const answer = reflection.answer(toBinary(input, request));
        if (answer !== undefined) yield fromBinary(output, answer);
      }
    });
  }
}

/** Derives the v1alpha reflection service, which older tools use. It differs from v1 only in its package name. */
function reflectionV1alpha(): typeof ReflectionV1 {
  const v1 = toJsonString(FileDescriptorProtoSchema, ReflectionV1.file.proto);
  const file = fromJsonString(FileDescriptorProtoSchema, v1.replace(/reflection.v1/g, "$&alpha"));
  const registry = createFileRegistry(file, () => undefined);
  return registry.getService(`${file.package}.ServerReflection`) as typeof ReflectionV1;
}

/** The files and their transitive imports. */
function filesOf(files: readonly DescFile[]): ReflectedFile[] {
  const all = new Set(files);
  for (const { dependencies } of all) for (const imported of dependencies) all.add(imported);
  return Array.from(all, reflectedFile);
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
