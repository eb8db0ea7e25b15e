// The client for the agent that serves the page. The page calls no other server.

import {
  type Client,
  Code,
  ConnectError,
  createClient,
  type Interceptor,
} from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-web";
import { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { onAgentDate } from "../common/clock.js";
import { CALL_TIMEOUT_MS } from "../common/limits.js";

export type AdminClient = Client<typeof AdminService>;

/** The token that some agents require for actions. It is forgotten when the page is closed. */
let token = "";

/** Sends this token with all later calls. */
export function rememberToken(given: string): void {
  token = given.trim();
}

/** Whether the agent rejected a call because its token was missing or wrong. */
export function isTokenMissing(error: unknown): boolean {
  return ConnectError.from(error).code === Code.Unauthenticated;
}

const bearing: Interceptor = (next) => (request) => {
  if (token !== "") request.header.set("Authorization", `Bearer ${token}`);
  return next(request);
};

const clocked: Interceptor = (next) => async (request) => {
  const response = await next(request);
  onAgentDate(response.header.get("date"));
  return response;
};

/**
 * The client for the agent's admin service. Its base URL is derived from the page's own URL, so that the page works at
 * any host or path.
 */
export const admin: AdminClient = createClient(
  AdminService,
  createConnectTransport({
    baseUrl: new URL(".", document.baseURI).href.replace(/[/]$/, ""),
    useBinaryFormat: true,
    interceptors: [clocked, bearing],
  }),
);

/** The call options for user actions and for most polls. */
export const userCallOptions = { timeoutMs: CALL_TIMEOUT_MS };

/** The message to show for a failed call. */
export function reasonOf(error: unknown): string {
  return ConnectError.from(error).rawMessage;
}
