// The admin service of one peer: made from its parts, and listening on a port of its own.

import { setMaxListeners } from "node:events";
import {
  Acceptance,
  Callbacks,
  collapsed,
  isLoopback,
  kept,
  monotonicMs,
  type Peer,
  PeerTls,
  parseListenAddress,
  type TlsOptions,
  type TransportTls,
} from "gossip/internal/peer.js";
import { ActionGuard } from "./action-guard.js";
import { AdminActions, type AdminServiceParts } from "./admin-service.js";
import { CertifiedCallers } from "./certified-callers.js";
import { DashboardFiles } from "./dashboard-files.js";
import { EventLoopDelay } from "./event-loop-delay.js";
import { Feeds } from "./feeds.js";
import { FigureHistory } from "./figure-history.js";
import { HostGuard } from "./host-guard.js";
import { HttpHandler } from "./http-handler.js";
import { HttpServers } from "./http-servers.js";
import { keptFigures } from "./kept-figures.js";
import { MetricsEndpoint } from "./metrics-endpoint.js";
import { OpenCalls } from "./open-calls.js";
import { type AdminOptions, type ResolvedAdminOptions, resolveAdminOptions } from "./options.js";
import { PlainApi } from "./plain-api.js";
import { plainRoutes } from "./plain-routes.js";
import { PortMux } from "./port-mux.js";
import { RemoteHandlers } from "./remote-handlers.js";
import { RpcHandler } from "./rpc-handler.js";
import { WatcherSlots } from "./watcher-slots.js";

/** How long calls that are under way may take to end at the close. */
const CLOSE_GRACE_MS = 1_000;

/**
 * Serves the admin service of that peer: gRPC, gRPC-Web, Connect and JSON by plain HTTP, on one port.
 * Resolves once it listens. It does not stop the peer when it is closed; and when the peer stops, it
 * stays until it is closed.
 *
 * ```ts
 * const peer = await Peer.start({ address: "127.0.0.1:0" });
 * const admin = await startAdmin(peer, { address: "127.0.0.1:0" });
 * const { members } = await (await fetch(`${admin.url}/v1/members`)).json();
 * ```
 *
 * @throws `GossipError` INVALID_OPTION, INVALID_TLS or INVALID_ADDRESS for options that cannot be;
 * ADDRESS_IN_USE or LISTEN_FAILED when it cannot listen.
 */
export function startAdmin(peer: Peer, options: AdminOptions = {}): Promise<Admin> {
  const start = async (): Promise<Admin> => await Admin.start(peer, resolveAdminOptions(options));
  return kept(start());
}

/** A running admin service; {@link startAdmin} makes it. */
export class Admin implements AsyncDisposable {
  /** Where it listens, `host:port`. */
  readonly address: string;
  /** Resolves when the peer has left because a client asked it to. */
  readonly left: Promise<void>;
  readonly #tls: PeerTls | undefined;
  readonly #close: () => Promise<void>;
  #closing: Promise<void> | undefined;

  private constructor(
    address: string,
    left: Promise<void>,
    tls: PeerTls | undefined,
    close: () => Promise<void>,
  ) {
    this.address = address;
    this.left = left;
    this.#tls = tls;
    this.#close = close;
  }

  /** @internal */
  static async start(peer: Peer, options: ResolvedAdminOptions): Promise<Admin> {
    const { limits } = options;
    const logger = collapsed(new Callbacks().logger(options.logger), monotonicMs);
    // First, since it may fail: what follows the peer from here on ends with the service.
    const tls =
      options.tls === undefined ? undefined : await PeerTls.open(options.tls, logger, "admin: tls");
    const feeds = new Feeds(peer, limits, logger);
    const delay = new EventLoopDelay();
    const history = new FigureHistory((all) => keptFigures(delay, all ? peer.stats() : undefined));
    history.start();
    const slots = new WatcherSlots(limits.maxWatchers);
    const handlers = new RemoteHandlers(peer, limits);
    const shutdown = new AbortController();
    // Each call listens to it until it ends: as many as there are calls, and no leak.
    setMaxListeners(0, shutdown.signal);
    let onLeft: () => void = () => {};
    const left = new Promise<void>((resolve) => {
      onLeft = resolve;
    });
    const parts = { peer, feeds, delay, history, slots, handlers, options, logger, onLeft };
    const port = newPort(parts, shutdown.signal, tls?.transport);
    const end = async (): Promise<void> => {
      history.stop();
      delay.stop();
      tls?.close();
      shutdown.abort();
      handlers.close();
      await feeds.close();
      logger.tellRepeats?.();
    };
    try {
      const address = await port.listen(options.address);
      const admin = new Admin(address, left, tls, async () => {
        await end();
        await port.close(CLOSE_GRACE_MS);
      });
      logger.info({ address: peer.address, admin: address }, `admin service on ${admin.url}`);
      if (options.token !== undefined && tls === undefined && !isLoopback(hostOf(address))) {
        const advice = "without TLS the token can be read on its way: give tls as well";
        logger.warn({ address: peer.address, admin: address }, advice);
      }
      return admin;
    } catch (error) {
      await end();
      throw error;
    }
  }

  /** Where it listens, as a URL without a path. */
  get url(): string {
    return `${this.#tls === undefined ? "http" : "https"}://${this.address}`;
  }

  /**
   * Reads the files of {@link AdminOptions.tls} again, or takes other certificates, for connections to
   * come. Without TLS it does nothing.
   *
   * @throws `GossipError` INVALID_TLS for what cannot be used; then nothing changes.
   */
  reloadTls(tls?: TlsOptions): Promise<void> {
    return kept(this.#tls?.reload(tls) ?? Promise.resolve());
  }

  /** Ends all streams, and stops listening. Can be called twice. */
  close(): Promise<void> {
    this.#closing ??= kept(this.#close());
    return this.#closing;
  }

  /** `await using` closes it at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** The port, with all that answers there. */
function newPort(
  parts: AdminServiceParts,
  shutdownSignal: AbortSignal,
  tls: TransportTls | undefined,
): PortMux {
  const { peer, delay, slots, options, logger } = parts;
  const { limits, token, allowedHosts } = options;
  const actions = new AdminActions(parts);
  const guard = new ActionGuard({ token, takesCertificates: tls !== undefined, logger });
  const callers = new CertifiedCallers();
  const responders = [
    new RpcHandler({ actions, callers, guard, peer, slots, limits, shutdownSignal, logger }),
    new PlainApi(plainRoutes(actions), shutdownSignal, logger),
    new MetricsEndpoint(peer, delay),
    new DashboardFiles(options.dashboardDir),
  ];
  const calls = new OpenCalls(limits);
  const handler = new HttpHandler(new HostGuard(allowedHosts), responders, calls, logger);
  const servers = new HttpServers((request, response) => handler.handle(request, response), limits);
  return new PortMux(servers, limits, callers, { calls, acceptance: new Acceptance(logger) }, tls);
}

function hostOf(address: string): string {
  return parseListenAddress(address)?.host.toLowerCase() ?? "";
}
