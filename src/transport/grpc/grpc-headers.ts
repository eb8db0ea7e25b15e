// gRPC's HTTP/2 headers: statuses, their details, and call timeouts.

import { MAX_TIMER_MS } from "../../base/platform-timers.js";
import { type GrpcStatus, isStatusCode, STATUS, type StatusCode } from "../grpc-status.js";

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
};

/** Maps the HTTP status of a response without `grpc-status` to a gRPC status. */
const STATUS_OF_HTTP: Readonly<Record<number, StatusCode>> = {
  400: STATUS.INTERNAL,
  401: STATUS.UNAUTHENTICATED,
  403: STATUS.PERMISSION_DENIED,
  404: STATUS.UNIMPLEMENTED,
  429: STATUS.UNAVAILABLE,
  502: STATUS.UNAVAILABLE,
  503: STATUS.UNAVAILABLE,
  504: STATUS.UNAVAILABLE,
};

/** A `grpc-timeout` in milliseconds, or undefined if it is malformed. */
export function deadlineMs(text: string): number | undefined {
  const [, digits = "", unit = ""] = /^(\d{1,8})\s*([HMSmun])$/.exec(text) ?? [];
  const unitMs = UNIT_MS[unit];
  if (unitMs === undefined) return undefined;
  return Math.min(Number(digits) * unitMs, MAX_TIMER_MS);
}

/** The `grpc-timeout` header. Omitted if there is no timeout, or if it exceeds gRPC's eight digits. */
export function deadlineHeader(timeoutMs: number | undefined): Record<string, string> {
  const digits = `${Math.ceil(timeoutMs ?? Number.POSITIVE_INFINITY)}`;
  return /^\d{1,8}$/.test(digits) ? { "grpc-timeout": `${digits}m` } : {};
}

/** Encodes status details for a header: `%` and all bytes that are not printable ASCII are percent-encoded. */
export function encodeDetails(details: string): string {
  // Replace lone surrogates first, because they have no UTF-8 encoding.
  return details
    .toWellFormed()
    .replace(/[^\x20-\x24\x26-\x7e]+/gu, (text) =>
      Array.from(
        Buffer.from(text),
        (byte) => `%${byte.toString(16).padStart(2, "0").toUpperCase()}`,
      ).join(""),
    );
}

/**
 * Returns the gRPC status that HTTP/2 headers or trailers carry. If they carry none, derives it from an HTTP status
 * other than 200, or else returns undefined.
 */
export function statusOf(headers: NodeJS.Dict<string | string[] | number>): GrpcStatus | undefined {
  const code = headers["grpc-status"];
  if (code === undefined) {
    const http = Number(headers[":status"] ?? 200);
    if (http === 200) return undefined;
    const mapped = STATUS_OF_HTTP[http] ?? STATUS.UNKNOWN;
    return { code: mapped, details: `Received HTTP status code ${http}`, isOfHttp: true };
  }
  const number = Number(code);
  const known = isStatusCode(number) ? number : STATUS.UNKNOWN;
  return { code: known, details: decodeDetails(headers["grpc-message"]) };
}

function decodeDetails(details: string | string[] | number | undefined): string {
  if (typeof details !== "string") return "";
  try {
    return decodeURIComponent(details);
  } catch {
    return details;
  }
}
