// What gRPC says in HTTP/2 headers: statuses, their details, and the time that a call may take.

import { type GrpcStatus, isStatusCode, STATUS, type StatusCode } from "./grpc-status.js";
import { MAX_TIMER_MS } from "./platform-timers.js";

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
};

/** What gRPC makes of an answer that is none of its own. */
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

/** A `grpc-timeout` in milliseconds; undefined when it is none. */
export function deadlineMs(text: string): number | undefined {
  const [, digits = "", unit = ""] = /^(\d{1,8})\s*([HMSmun])$/.exec(text) ?? [];
  const unitMs = UNIT_MS[unit];
  if (unitMs === undefined) return undefined;
  return Math.min(Number(digits) * unitMs, MAX_TIMER_MS);
}

/** The header that tells a server how long a call may take; none without a time, or beyond gRPC's eight digits. */
export function deadlineHeader(timeoutMs: number | undefined): Record<string, string> {
  const digits = `${Math.ceil(timeoutMs ?? Number.POSITIVE_INFINITY)}`;
  return /^\d{1,8}$/.test(digits) ? { "grpc-timeout": `${digits}m` } : {};
}

/** Details as they go into a header: all but printable ASCII percent-encoded, byte by byte. */
export function encodeDetails(details: string): string {
  // A lone surrogate would throw.
  return details
    .toWellFormed()
    .replace(/[^\x20-\x24\x26-\x7e]+/gu, (text) =>
      Array.from(
        Buffer.from(text),
        (byte) => `%${byte.toString(16).padStart(2, "0").toUpperCase()}`,
      ).join(""),
    );
}

/** The status that headers or trailers carry, if they do. */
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
