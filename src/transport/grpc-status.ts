// The status codes of gRPC, and how a call or a stream ended.

/** The status codes by their names, as gRPC numbers them. */
export const STATUS = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

/** One of the codes of {@link STATUS}. */
export type StatusCode = (typeof STATUS)[keyof typeof STATUS];

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(STATUS).map(([name, code]) => [code, name]),
);

/** True for a number that is a status code. */
export function isStatusCode(number: number): number is StatusCode {
  return NAMES.has(number);
}

/** The name of a status code, such as `UNAVAILABLE`. */
export function statusName(code: StatusCode): string {
  return NAMES.get(code) ?? `gRPC status ${code}`;
}

/** The status with which a gRPC call ended. */
export interface GrpcStatus {
  readonly code: StatusCode;
  readonly details: string;
  /**
   * True if this status was derived from an HTTP status code, because the response had no gRPC status. The remote side
   * may then not speak gRPC at all.
   */
  readonly isOfHttp?: boolean;
}
