// Helpers for plain HTTP responses.

import type { JsonValue } from "@bufbuild/protobuf";
import type { AdminResponse } from "./http-messages.js";

/** Sends a short text for people, with a trailing newline. */
export function sendText(response: AdminResponse, status: number, text: string): void {
  sendBody(response, status, "text/plain; charset=utf-8", `${text}\n`);
}

/** Sends a JSON document, with a trailing newline for terminals. */
export function sendJson(response: AdminResponse, status: number, value: JsonValue): void {
  sendBody(response, status, "application/json", `${JSON.stringify(value)}\n`);
}

/** Sends a complete response that must not be cached. */
export function sendBody(
  response: AdminResponse,
  status: number,
  contentType: string,
  body: string,
): void {
  response.writeHead(status, {
    "Content-Type": contentType,
    "Content-Length": Buffer.byteLength(body),
    "Cache-Control": "no-store",
  });
  // Node omits the body for HEAD.
  response.end(body);
}
