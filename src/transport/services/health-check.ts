// The messages of gRPC's health check (grpc.health.v1).

import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";

const HEALTH_SERVICE = "grpc.health.v1.Health";
/** The gRPC path of `Check`, which returns the health status once. */
export const HEALTH_CHECK_METHOD: string = `/${HEALTH_SERVICE}/Check`;
/** The gRPC path of `Watch`, which streams the health status. */
export const HEALTH_WATCH_METHOD: string = `/${HEALTH_SERVICE}/Watch`;

/** The health status of a service. */
export type ServingStatus = "serving" | "not-serving" | "unknown-service";

/** The number of each status in `HealthCheckResponse.ServingStatus`. */
export const SERVING_STATUSES: Readonly<Record<ServingStatus, 1 | 2 | 3>> = {
  serving: 1,
  "not-serving": 2,
  "unknown-service": 3,
};

/** The protobuf tags of `HealthCheckRequest.service` and `HealthCheckResponse.status`. */
const SERVICE_TAG = 0x0a;
const STATUS_TAG = 0x08;

/**
 * Decodes a health-check request. Returns the name of the service to check, or "" for the whole server. Returns
 * undefined if the request is malformed.
 */
export function readHealthRequest(message: Uint8Array): string | undefined {
  try {
    return new NativeFields(new ByteReader(message), message.length).text(SERVICE_TAG);
  } catch {
    return undefined;
  }
}

/** Encodes a `HealthCheckResponse`. */
export function writeHealthResponse(status: ServingStatus): Uint8Array {
  const writer = new ByteWriter();
  writer.number(STATUS_TAG, SERVING_STATUSES[status]);
  return writer.kept();
}
