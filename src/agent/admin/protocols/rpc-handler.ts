// One handler for the service's three protocols: gRPC, gRPC-Web and Connect.

import { ConnectError, createConnectRouter } from "@connectrpc/connect";
import type { UniversalHandler } from "@connectrpc/connect/protocol";
import {
  compressionGzip,
  universalRequestFromNodeRequest,
  universalResponseToNodeResponse,
} from "@connectrpc/connect-node";
import type { Logger, Peer } from "gossip/internal/peer.js";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import type { AdminMethods } from "../common/admin-methods.js";
import type { AdminLimits } from "../common/limits.js";
import type { WatcherSlots } from "../common/watcher-slots.js";
import type { CertifiedCallers } from "../http/certified-callers.js";
import type { AdminRequest, AdminResponse } from "../http/http-messages.js";
import { refusingChangedNumbers } from "../http/json-numbers.js";
import { RequestBodies } from "../http/request-bodies.js";
import { sendText } from "../http/responses.js";
import { MAX_LINE_BYTES } from "../stores/store-lines.js";
import { type AccessGuard, isAction } from "./access-guard.js";
import { errorInterceptor } from "./admin-error.js";
import { refuseCaller } from "./rpc-refusal.js";
import { addToolServices } from "./tool-services.js";

/**
 * The size limit of a request to a read-only method, other than `Subscribe` and `PollMessages`. Such a request holds
 * only a filter or an address.
 */
const MAX_READ_REQUEST_BYTES = 262_144;

export interface RpcHandlerParts {
  readonly methods: AdminMethods;
  readonly callers: CertifiedCallers;
  readonly guard: AccessGuard;
  readonly peer: Peer;
  readonly slots: WatcherSlots;
  readonly limits: Pick<AdminLimits, "maxRequestBytes" | "maxBodyBytes">;
  /** Aborts when the service closes, which ends all streams. */
  readonly shutdownSignal: AbortSignal;
  readonly logger: Logger;
}

/** Routes RPC calls by path. */
export class RpcHandler {
  readonly #handlers: ReadonlyMap<string, UniversalHandler>;
  readonly #guard: AccessGuard;
  readonly #callers: CertifiedCallers;
  /**
   * The memory budgets for request bodies. Actions and reads have separate budgets, so that reads, which need no token,
   * and actions cannot starve each other.
   */
  readonly #acting: RequestBodies;
  readonly #reading: RequestBodies;
  /**
   * The memory budget for the request bodies of subscriptions. Subscriptions have their own budget, because a request
   * can contain a large cursor, which counts against the budget while the call waits.
   */
  readonly #subscribing: RequestBodies;
  readonly #logger: Logger;

  constructor(parts: RpcHandlerParts) {
    const { methods, callers, guard, peer, slots, limits, shutdownSignal, logger } = parts;
    this.#guard = guard;
    this.#callers = callers;
    this.#acting = new RequestBodies(limits.maxBodyBytes);
    this.#reading = new RequestBodies(limits.maxBodyBytes / 4, MAX_READ_REQUEST_BYTES);
    this.#subscribing = new RequestBodies(limits.maxBodyBytes / 4);
    this.#logger = logger;
    const router = createConnectRouter({
      acceptCompression: [compressionGzip],
      // Reject unknown JSON fields, because a misspelled field would otherwise be silently ignored.
      jsonOptions: { ignoreUnknownFields: false },
      readMaxBytes: limits.maxRequestBytes,
      shutdownSignal,
      interceptors: [errorInterceptor(logger)],
    });
    router.service(AdminService, methods);
    // Raise the size limit for store writes, so that the largest allowed value fits.
    const roomy = { readMaxBytes: limits.maxRequestBytes + MAX_LINE_BYTES };
    router.rpc(AdminService.method.setStoreEntry, methods.setStoreEntry, roomy);
    router.rpc(AdminService.method.importStore, methods.importStore, roomy);
    addToolServices(router, peer, slots);
    this.#handlers = new Map(router.handlers.map((handler) => [handler.requestPath, handler]));
  }

  /** Answers the request if `path` belongs to an RPC method, and returns false otherwise. */
  handle(path: string, request: AdminRequest, response: AdminResponse): false | Promise<void> {
    const handler = this.#handlers.get(path);
    if (handler === undefined) return false;
    return this.#answer(handler, request, response);
  }

  #bodiesOf({ method }: UniversalHandler): RequestBodies {
    const { subscribe, pollMessages } = AdminService.method;
    if (method === subscribe || method === pollMessages) return this.#subscribing;
    return isAction(method) ? this.#acting : this.#reading;
  }

  async #answer(
    handler: UniversalHandler,
    request: AdminRequest,
    response: AdminResponse,
  ): Promise<void> {
    const refusal = this.#guard.refusal(handler.method, request);
    if (refusal !== undefined) {
      return refuseCaller(refusal, request, response, this.#callers.isOutdated(request));
    }
    try {
      const call = universalRequestFromNodeRequest(request, response, undefined, undefined);
      const bodies = this.#bodiesOf(handler);
      const answer = await bodies.during(call, (counted) =>
        handler(carriesValue(handler) ? refusingChangedNumbers(counted) : counted),
      );
      if (answer.status === UNSUPPORTED_TYPE) {
        return sendText(response, UNSUPPORTED_TYPE, contentTypeAdvice(handler));
      }
      await universalResponseToNodeResponse(answer, response);
    } catch (error) {
      // The client disconnected or violated HTTP, so it gets no response.
      this.#logger.debug({ error: ConnectError.from(error).message }, "an admin call broke off");
      response.destroy();
    }
  }
}

const UNSUPPORTED_TYPE = 415;

/**
 * Returns advice for a hand-written call with the wrong content type, because the protocols send status 415 without an
 * explanation.
 */
function contentTypeAdvice({ method }: UniversalHandler): string {
  return method.methodKind === "unary"
    ? "send the header Content-Type: application/json, and JSON as the body"
    : `${method.name} answers with a stream: call it by gRPC or Connect, or by the command gossip`;
}

/** Whether the method takes a single request message that contains an application value. */
function carriesValue({ method: { input, methodKind } }: UniversalHandler): boolean {
  const isSingle = methodKind === "unary" || methodKind === "server_streaming";
  return isSingle && input.fields.some(holdsValue);
}

function holdsValue({ message }: UniversalHandler["method"]["input"]["fields"][number]): boolean {
  if (message?.typeName.startsWith("gossip.") !== true) return false;
  return (
    message.name === "Value" || message.fields.some((field) => field.message?.name === "Value")
  );
}
