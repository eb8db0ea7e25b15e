// The admin service of one peer, which listens on its own port.

import { setMaxListeners } from "node:events";
import type { TlsOptions } from "gossip";
import {
  AcceptErrors,
  Callbacks,
  collapsed,
  isLoopback,
  kept,
  monotonicMs,
  type Peer,
  PeerTls,
  parseListenAddress,
} from "gossip/internal/peer.js";
import type { newServers } from "./admin-servers.js";
import { EventLog } from "./cluster/event-log.js";
import { FigureHistory } from "./common/figure-history.js";
import { keptFigures } from "./common/kept-figures.js";
import type { AdminOptions, ResolvedAdminOptions } from "./common/options.js";
import { CertifiedCallers } from "./http/certified-callers.js";
import { OpenCalls } from "./http/open-calls.js";
import { PortMux } from "./http/port-mux.js";

/** How long calls in progress may take to finish on close. */
const CLOSE_GRACE_MS = 1_000;

/** A running admin service, created by {@link startAdmin}. */
export class Admin implements AsyncDisposable {
  /** The listen address, `host:port`. */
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
  static async start(
    peer: Peer,
    options: ResolvedAdminOptions,
    makeServers: typeof newServers,
  ): Promise<Admin> {
    const { limits } = options;
    const logger = collapsed(new Callbacks().logger(options.logger), monotonicMs);
    // Open TLS first: if it fails, nothing else has been started that would need stopping.
    const tls =
      options.tls === undefined ? undefined : await PeerTls.open(options.tls, logger, "admin: tls");
    const events = new EventLog(peer, limits.maxLoggedEvents, logger);
    const history = new FigureHistory((isLookedAt) =>
      keptFigures(peer.stats(), isLookedAt ? peer.runtime.eventLoop : undefined),
    );
    history.start();
    const shutdown = new AbortController();
    // Each open call adds a listener, so a high count is not a leak.
    setMaxListeners(0, shutdown.signal);
    const { promise: left, resolve: onLeft } = Promise.withResolvers<void>();
    const [callers, calls] = [new CertifiedCallers(), new OpenCalls(limits)];
    const parts = { peer, events, history, options, logger, onLeft, callers, calls };
    const servers = () => makeServers({ ...parts, shutdownSignal: shutdown.signal });
    const port = new PortMux(
      servers,
      limits,
      callers,
      calls,
      new AcceptErrors(logger),
      tls?.transport,
    );
    const end = async (): Promise<void> => {
      history.stop();
      tls?.close();
      shutdown.abort();
      await events.close();
      logger.flushRepeats?.();
    };
    try {
      const address = await port.listen(options.address);
      const admin = new Admin(address, left, tls, async () => {
        await end();
        await port.close(CLOSE_GRACE_MS);
      });
      logger.info({ address: peer.address, admin: address }, `admin service on ${admin.url}`);
      if (options.token !== undefined && tls === undefined && !isLoopback(hostOf(address))) {
        const advice = "without TLS the token can be read in transit: give tls as well";
        logger.warn({ address: peer.address, admin: address }, advice);
      }
      return admin;
    } catch (error) {
      await end();
      throw error;
    }
  }

  /** The listen address as a URL without a path. */
  get url(): string {
    return `${this.#tls === undefined ? "http" : "https"}://${this.address}`;
  }

  /**
   * Reloads the files of {@link AdminOptions.tls}, or switches to the given certificates. It affects only new
   * connections, and does nothing without TLS.
   *
   * @throws `GossipError` INVALID_TLS if the certificates are unusable; the old certificates stay in use.
   */
  reloadTls(tls?: TlsOptions): Promise<void> {
    return kept(this.#tls?.reload(tls) ?? Promise.resolve());
  }

  /** Closes the admin service: ends all streams, and stops listening. It is safe to call more than once. */
  close(): Promise<void> {
    this.#closing ??= kept(this.#close());
    return this.#closing;
  }

  /** Closes the service at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function hostOf(address: string): string {
  return parseListenAddress(address)?.host.toLowerCase() ?? "";
}
