// `gossip/undici`: a dispatcher that spreads the requests of fetch and undici over the members.

import { isIP, type LookupFunction } from "node:net";
import { Agent, DecoratorHandler, type Dispatcher } from "undici";
import { formatAddress } from "../core/base/address.js";
import { GossipError } from "../core/base/errors.js";
import { thrownCode } from "../core/base/thrown.js";
import type { CallOutcome } from "../core/membership/availability.js";
import type { Peer } from "../peer/peer.js";
import { type Backend, type BackendOptions, backendsOf, hostOf } from "./backends.js";
import { TrialCalls } from "./trial-calls.js";

/** Options of {@link gossipDispatcher}. */
export interface GossipDispatcherOptions extends BackendOptions {
  /** Options for undici's `Agent`, which makes the connections. */
  readonly agent?: Agent.Options | undefined;
}

/** A member that cannot be connected to for so long is passed over, if there are others. */
const CONNECT_TIMEOUT_MS = 3_000;
/** How long one of several addresses of a member may take before the next one is tried. */
const ADDRESS_TIMEOUT_MS = 1_000;
/** Statuses that speak against the server. All others speak of the request. */
const FAILURES: ReadonlySet<number> = new Set([500, 502, 503, 504]);
const CALLERS_CODES: ReadonlySet<string | undefined> = new Set([
  "UND_ERR_INVALID_ARG",
  "UND_ERR_REQ_CONTENT_LENGTH_MISMATCH",
  "UND_ERR_CLOSED",
  "UND_ERR_DESTROYED",
]);

/**
 * Sends each request to a member, round robin. It replaces the URL's host, and keeps the scheme and
 * path. A request that could not connect goes to the next member; one that was sent is never sent
 * again. Each outcome goes to {@link Peer.report}.
 *
 * ```ts
 * const dispatcher = gossipDispatcher(peer, { port: "http", where: "role=api" });
 * const response = await request("http://api/users", { dispatcher });
 * ```
 *
 * A request rejects with a {@link GossipError} CALL_UNREACHABLE while no member serves.
 */
export function gossipDispatcher(peer: Peer, options: GossipDispatcherOptions): Dispatcher {
  const { agent, ...backends } = options;
  const trials = new TrialCalls(peer);
  let turn = 0;
  return new Agent({ ...agent, connect: connectorOf(peer, agent) }).compose(
    (dispatch) => (request, handler) => {
      const scheme = new URL(request.origin ?? "http://members").protocol;
      turn += 1;
      const found = inOrder(backendsOf(peer, backends), turn, trials);
      const sendTo = (tried: number): boolean => {
        const backend = found[tried];
        if (backend === undefined) throw unserved(options);
        const origin = `${scheme}//${formatAddress(hostOf(backend), backend.port)}`;
        const isLast = tried + 1 >= found.length || !isRepeatable(request.body);
        const next = isLast ? undefined : (): void => void sendTo(tried + 1);
        const report = (outcome: CallOutcome): void =>
          trials.report(backend.member.address, outcome);
        return dispatch({ ...request, origin }, watched(handler, report, next));
      };
      return sendTo(0);
    },
  );
}

/** The members that one request tries: a degraded one whose trial is due, then the others from that turn on. */
function inOrder(backends: readonly Backend[], turn: number, trials: TrialCalls): Backend[] {
  const trial = backends.find(({ isOnTrial, member }) => isOnTrial && trials.take(member.address));
  const others = backends.filter(({ isOnTrial }) => !isOnTrial);
  const first = turn % others.length;
  return [
    ...(trial === undefined ? [] : [trial]),
    ...others.slice(first),
    ...others.slice(0, first),
  ];
}

/** What the options say is so whatever the environment says, and whatever Node does for a name with several addresses. */
function connectorOf(
  peer: Peer,
  agent: Agent.Options | undefined,
): NonNullable<Agent.Options["connect"]> {
  const { connect } = agent ?? {};
  if (typeof connect === "function") return connect;
  return {
    rejectUnauthorized: true,
    timeout: CONNECT_TIMEOUT_MS,
    autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS,
    lookup: lookupOf(peer),
    ...connect,
  };
}

/** The peer's own way of looking names up: Node's takes threads that the whole process shares. */
function lookupOf(peer: Peer): LookupFunction {
  return (host, { all, family }, onEnd) => {
    peer.environment.lookup(host, (found, error) => {
      const addresses = found
        .map((address) => ({ address, family: isIP(address) }))
        .filter((each) => (family !== 4 && family !== 6 ? true : each.family === family));
      const [first] = addresses;
      if (first === undefined) onEnd(error ?? unknownHost(host), []);
      else if (all === true) onEnd(null, addresses);
      else onEnd(null, first.address, first.family);
    });
  };
}

function unknownHost(host: string): GossipError {
  return new GossipError("LOOKUP_FAILED", `${host} has no address that can be used`);
}

function unserved({ port }: BackendOptions): GossipError {
  const message = `no member serves this: none that takes work tells a port in ${port}`;
  return new GossipError("CALL_UNREACHABLE", message);
}

/** A stream ends with the connection that it was for. What `fetch` sends begins only once there is one. */
function isRepeatable(body: Dispatcher.DispatchOptions["body"]): boolean {
  return typeof body !== "object" || body === null || !("pipe" in body);
}

/** Whether the caller ended the request, or made it wrong. A time-out of its own counts against the member. */
function isCallersDoing(
  error: Error,
  controller: Dispatcher.DispatchController | undefined,
): boolean {
  if (controller?.aborted === true) return error?.name !== "TimeoutError";
  return CALLERS_CODES.has(thrownCode(error));
}

/** Reports how a request ends, and goes on with the next member where nothing was sent to this one. */
function watched(
  handler: Dispatcher.DispatchHandler,
  report: (outcome: CallOutcome) => void,
  next: (() => void) | undefined,
): Dispatcher.DispatchHandler {
  const inner: Dispatcher.DispatchHandler = new DecoratorHandler(handler);
  let hasBegun = false;
  /** What its status says. */
  let outcome: CallOutcome | undefined;
  return {
    onRequestStart: (controller, context) => {
      hasBegun = true;
      inner.onRequestStart?.(controller, context);
    },
    onRequestUpgrade: (...received) => inner.onRequestUpgrade?.(...received),
    onResponseStart: (controller, status, ...rest) => {
      if (status >= 200) outcome = FAILURES.has(status) ? "failed" : "ok";
      // Its body may never end.
      if (outcome === "failed") report(outcome);
      inner.onResponseStart?.(controller, status, ...rest);
    },
    onResponseData: (...received) => inner.onResponseData?.(...received),
    onResponseEnd: (...received) => {
      if (outcome === "ok") report(outcome);
      inner.onResponseEnd?.(...received);
    },
    onResponseError: (controller, error) => {
      const last = isCallersDoing(error, controller) ? outcome : "failed";
      if (outcome !== "failed" && last !== undefined) report(last);
      if (hasBegun || next === undefined) inner.onResponseError?.(controller, error);
      else next();
    },
  };
}
