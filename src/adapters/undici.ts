// `gossip/undici`: a dispatcher that spreads the requests of fetch and undici over the members.

import { isIP, type LookupFunction } from "node:net";
import { Agent, type Dispatcher } from "undici";
import { GossipError } from "../base/core/errors.js";
import { formatAddress } from "../base/core/members/address.js";
import { knownOptions } from "../base/input/call-options.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { type Backend, type BackendOptions, cachedBackends, hostOf } from "./balancing/backends.js";
import { TrialCalls } from "./balancing/trial-calls.js";
import { RoutedRequest, supportedHandler } from "./balancing/undici-request.js";
import { checkOption } from "./common/option-checks.js";

/** Options of {@link gossipDispatcher}. */
export interface GossipDispatcherOptions extends BackendOptions {
  /**
   * The origin whose requests are routed to members, such as `http://api`. Requests to other origins, such as a
   * redirect to a file store, go to the host in their URL. Default: every request goes to a member.
   */
  readonly origin?: string | URL | undefined;
  /** Options for undici's `Agent`, which makes the connections. `connectTimeout` defaults to 3,000. */
  readonly agent?: Agent.Options | undefined;
}

/**
 * If a member does not accept a connection within this time, the request moves on to the next member, if there is one.
 */
const CONNECT_TIMEOUT_MS = 3_000;
/** If a member's host has several addresses, how long to wait for one before trying the next. */
const ADDRESS_TIMEOUT_MS = 1_000;

/**
 * Returns an undici dispatcher that sends each request to a member, round robin. It replaces the URL's host, and keeps
 * the scheme and path. A request that could not connect is normally retried at the next member; a request that was sent
 * is never retried. Each outcome is passed to {@link Peer.report}.
 *
 * ```ts
 * import { gossipDispatcher } from "gossip/undici";
 * import { request } from "undici";
 *
 * const dispatcher = gossipDispatcher(peer, { origin: "http://api", port: "http", where: "role=api" });
 * const response = await request("http://api/users", { dispatcher });
 * ```
 *
 * A request rejects with a {@link GossipError} CALL_UNREACHABLE if no member can serve it.
 *
 * @throws GossipError INVALID_OPTION
 */
export function gossipDispatcher(peer: Peer, options: GossipDispatcherOptions): Dispatcher {
  refusePromise("gossipDispatcher", peer);
  const names = ["port", "where", "near", "origin", "agent"];
  const { agent, origin } = knownOptions("gossipDispatcher", options, names);
  const routedOrigin = origin === undefined ? undefined : checkOrigin(origin);
  const backends = cachedBackends(peer, options);
  const trials = new TrialCalls(peer);
  const dispatcher = new Agent({ ...agent, connect: connectorOf(peer, agent) });
  const send = dispatcher.dispatch.bind(dispatcher);
  let turn = 0;
  let url = { text: "", origin: "", protocol: "" };

  // Override `dispatch` instead of using `compose`, which converts handlers to another interface and merges repeated
  // headers.
  dispatcher.dispatch = (given, givenHandler) => {
    const [request, handler] = supportedHandler(given, givenHandler);
    const routed = new RoutedRequest(request, handler, send, trials);
    try {
      const text = String(request.origin ?? routedOrigin ?? "http://members");
      if (text !== url.text) url = { text, ...partsOf(text) };
      if (routedOrigin !== undefined && url.origin !== routedOrigin) return send(request, handler);
      const { protocol } = url;
      turn += 1;
      const targets = inOrder(backends(), turn, trials);
      if (targets.length === 0) throw unserved(options);
      return routed.start(targets, (backend) => `${protocol}//${authorityOf(backend)}`);
    } catch (error) {
      return routed.refuse(error as Error);
    }
  };
  return dispatcher;
}

function partsOf(text: string): Pick<URL, "origin" | "protocol"> {
  const { origin, protocol } = new URL(text);
  return { origin, protocol };
}

function checkOrigin(given: string | URL): string {
  const url = URL.canParse(String(given)) ? new URL(given) : undefined;
  const isValid = /^https?:$/.test(url?.protocol ?? "") && url?.pathname === "/";
  checkOption("origin", isValid, "a scheme and a host without a path, like http://api");
  return new URL(given).origin;
}

const AUTHORITIES = new WeakMap<Backend, string>();

function authorityOf(backend: Backend): string {
  const known = AUTHORITIES.get(backend);
  if (known !== undefined) return known;
  const authority = formatAddress(hostOf(backend), backend.port);
  AUTHORITIES.set(backend, authority);
  return authority;
}

/**
 * Returns the members that one request tries, in order. A degraded member comes first if it is due for a call that
 * tests its recovery. The healthy members follow in round-robin order, rotated by `turn`.
 */
function inOrder(backends: readonly Backend[], turn: number, trials: TrialCalls): Backend[] {
  const trial = backends.find(({ isOnTrial, member }) => isOnTrial && trials.take(member.address));
  const targets = backends.filter(({ isOnTrial }) => !isOnTrial);
  targets.push(...targets.splice(0, turn % targets.length));
  if (trial !== undefined) targets.unshift(trial);
  return targets;
}

/**
 * Builds the `connect` options of undici's `Agent`. They take precedence over the agent's top-level options, so
 * timeouts that the user set at the top level are copied here in place of our defaults.
 */
function connectorOf(peer: Peer, agent: Agent.Options = {}): NonNullable<Agent.Options["connect"]> {
  const { connect, connectTimeout, autoSelectFamilyAttemptTimeout } = agent;
  if (typeof connect === "function") return connect;
  return {
    // Verify certificates regardless of NODE_TLS_REJECT_UNAUTHORIZED.
    rejectUnauthorized: true,
    lookup: lookupOf(peer),
    ...(Reflect.get(agent, "tls") as object | undefined),
    timeout: connectTimeout ?? CONNECT_TIMEOUT_MS,
    autoSelectFamilyAttemptTimeout: autoSelectFamilyAttemptTimeout ?? ADDRESS_TIMEOUT_MS,
    ...connect,
  };
}

/** Resolves names with the peer's own DNS lookup, because Node's default lookup uses the process-wide thread pool. */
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
  const message = `no member can serve this request: no ready member announces a port in ${port}`;
  return new GossipError("CALL_UNREACHABLE", message);
}
