// What the backends and their callers agree on.

import type { MethodDefinition } from "@grpc/grpc-js";

/** What a backend is told to do. */
export type Order = "be ready" | "fail its check" | "answer errors" | "block" | "be well";

/** How long a backend blocks its event loop. */
export const BLOCK_MS = 10_000;
/** Between two health checks of a backend. */
export const CHECK_INTERVAL_MS = 500;

/** Answers with the name of the backend. */
export const GET_NAME: MethodDefinition<string, string> = {
  path: "/bench.Names/Get",
  requestStream: false,
  responseStream: false,
  requestSerialize: (text) => Buffer.from(text),
  requestDeserialize: String,
  responseSerialize: (text) => Buffer.from(text),
  responseDeserialize: String,
};
