// The real (not simulated) network of a peer that runs in the current thread: the listening port, TLS, and the limits
// on callers.

import { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import { monotonicMs, nextTurn } from "../../base/platform-timers.js";
import { PING_METHOD, SHARE_DATA_METHOD } from "../../legacy/legacy-dialect.js";
import { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import { LINK_METHOD, NativeCodec } from "../../membership/codec/native-dialect.js";
import { linkMessageBytes } from "../../membership/core/replication/frame-batches.js";
import { AddressFilter } from "../../transport/connections/address-filter.js";
import { sourcesOf } from "../../transport/dns/custom-lookup.js";
import { NameResolver } from "../../transport/dns/name-resolver.js";
import { GrpcTransport } from "../../transport/grpc/grpc-transport.js";
import { type Environment, realEnvironment } from "../../transport/host/environment.js";
import { FaultBarrier, NO_OP_LISTENER } from "../../transport/host/fault-barrier.js";
import type { ListenOptions } from "../../transport/transport.js";
import type { Engine } from "../engine/engine.js";
import type { EngineOrder, NewMesh } from "../engine/engine-setup.js";
import { newEngine } from "../engine/new-engine.js";
import { advertisedAddress } from "../options/advertised-address.js";
import type { ResolvedOptions } from "../options/options.js";
import { NO_TLS } from "../security/handshake-log.js";
import { PeerKeys } from "../security/shared-keys.js";
import { PeerTls } from "../security/tls-reload.js";
import { AcceptErrors } from "./accept-errors.js";
import type { ServedHealth } from "./peer-health.js";
import type { NetworkFigures, PeerNetwork } from "./peer-setup.js";
import { healthChecksOf, refusedService, standardServices } from "./standard-services.js";

/**
 * How long a remote caller may take to send the member records of a legacy call. The limit must leave us time to
 * answer, because a legacy peer expects the answer within 2 s.
 */
const RECEIVE_TIMEOUT_MS = 1_500;
/** How long a caller may take to read our answer. */
const SEND_TIMEOUT_MS = 10_000;
const LEGACY_METHODS: readonly string[] = [PING_METHOD, SHARE_DATA_METHOD];
/** The reason given for refusing legacy calls, which cannot carry the credentials that this peer requires. */
const LEGACY_OFF =
  "this peer takes no calls of the legacy protocol: it has a cluster name, keys, TLS or an allow rule";

const STARTING: ServedHealth = { isJoined: false, score: 0, reason: "it is still starting" };

/**
 * The network of a peer that runs in the current thread. It can open the listening port before the peer's protocol
 * engine exists. Once the engine has been created, this class forwards all inbound calls and links to it.
 */
export class InThreadNetwork implements PeerNetwork {
  readonly environment: Environment;
  readonly tls: PeerTls | undefined;
  readonly keys: PeerKeys | undefined;
  readonly #options: ResolvedOptions;
  readonly #filter: AddressFilter | undefined;
  readonly #accounts: CallerAccounts;
  readonly barrier: FaultBarrier;
  readonly #acceptance: AcceptErrors;
  #engine: Engine | undefined;
  #health = (): ServedHealth => STARTING;
  readonly #shutdown = new AbortController();
  readonly #checks = healthChecksOf(() => this.#health(), this.#shutdown.signal);
  /** Resolves when HTTP/2 has written the final NOT_SERVING status to the clients that watch the health check. */
  #announced: Promise<void> | undefined;

  constructor(options: ResolvedOptions, tls?: PeerTls, keys?: PeerKeys) {
    const { limits, logger, lookup, allowedAddresses } = options;
    this.#options = options;
    this.tls = tls;
    this.keys = keys;
    const onRefused = (from: string): void => this.#engine?.reject("not-allowed", from);
    this.#filter = allowedAddresses && new AddressFilter(allowedAddresses, onRefused);
    this.#accounts = new CallerAccounts(limits, monotonicMs(), (caller, resource) => {
      const message = `held back ${caller}: it uses more than its share of ${resource}`;
      logger.warn({ caller, resource }, message, `held back ${resource}`);
    });
    const names = new NameResolver(lookup && sourcesOf(lookup));
    const maxLinkMessageBytes = linkMessageBytes(limits);
    const security = {
      tls: tls?.transport,
      keys: keys?.transport,
      filter: this.#filter,
      accounts: this.#accounts,
    };
    const transport = new GrpcTransport({ ...limits, maxLinkMessageBytes }, security, names);
    this.barrier = new FaultBarrier(logger);
    this.#acceptance = new AcceptErrors(logger);
    this.environment = this.barrier.environment(realEnvironment(transport, names));
  }

  /** Creates the network, after reading the certificates or shared keys. Rejects with INVALID_TLS or INVALID_OPTION. */
  static async open(options: ResolvedOptions): Promise<InThreadNetwork> {
    const { tls, keys, logger } = options;
    if (keys !== undefined)
      return new InThreadNetwork(options, undefined, await PeerKeys.open(keys, logger));
    return new InThreadNetwork(options, tls && (await PeerTls.open(tls, logger)));
  }

  /** Starts listening, and resolves with the bound port. */
  async listen(address: string): Promise<number> {
    const port = await this.environment.transport.listen(this.#listenOptions(address));
    this.tls?.setAddress(advertisedAddress(this.#options, port), this.#options.isOneOff);
    if (this.keys) this.keys.handshakes.address = advertisedAddress(this.#options, port);
    return port;
  }

  suggest(source: string, addresses: readonly string[]): void {
    this.environment.suggested?.set(source, addresses);
  }

  /** Sets the function that supplies the status for the gRPC health check on this port. */
  serveHealth(health: () => ServedHealth): void {
    this.#health = health;
  }

  announceShutdown(): void {
    this.#shutdown.abort();
    if (this.#checks.watchers > 0) this.#announced = nextTurn().then(nextTurn);
  }

  /**
   * Returns a predicate for allowed member addresses, or undefined if all are allowed. This peer's own address, `own`,
   * is always allowed.
   */
  allowedBeside(own: string): ((address: string) => boolean) | undefined {
    const filter = this.#filter;
    return filter && ((address) => address === own || filter.allowsMember(address));
  }

  newEngine(order: EngineOrder, newMesh: NewMesh): Engine {
    const { limits } = this.#options;
    const isAllowed = this.allowedBeside(order.address);
    const codec = new LegacyRecordCache({ ...limits, isAllowed });
    const nativeCodec = new NativeCodec({
      ...limits,
      maxMessageBytes: linkMessageBytes(limits),
      isAllowed,
    });
    const engine = newEngine(
      { ...order, codec, nativeCodec, isAllowed, accounts: this.#accounts },
      newMesh,
    );
    this.#engine = engine;
    return engine;
  }

  figures(): NetworkFigures {
    return {
      queues: this.#accounts.queues(monotonicMs()),
      heldBack: this.#accounts.heldBack,
      faults: this.barrier.faults,
      connectionsNotAccepted: this.#acceptance.failed,
      ...(this.tls?.figures ?? this.keys?.handshakes.figures ?? NO_TLS),
    };
  }

  async close(): Promise<void> {
    this.tls?.close();
    if (this.#announced !== undefined) await this.#announced;
    await this.environment.transport.close();
  }

  #listenOptions(address: string): ListenOptions {
    const { limits, isSeedDialectOff, failureDetection } = this.#options;
    const onLink = this.barrier.onLink((link) => {
      if (this.#engine === undefined) link.refuse("this peer is still starting");
      return this.#engine?.links?.onLink(link) ?? NO_OP_LISTENER;
    });
    return {
      address,
      methods: isSeedDialectOff ? [] : LEGACY_METHODS,
      handler: this.barrier.handler((call, respond) => this.#engine?.onCall(call, respond)),
      onTooFast: (from) => this.#engine?.reject("caller-too-fast", from),
      onNotAccepted: (reason) => this.#acceptance.onFailed(reason),
      maxMessages: limits.maxRecordsPerCall,
      receiveTimeoutMs: RECEIVE_TIMEOUT_MS,
      sendTimeoutMs: SEND_TIMEOUT_MS,
      links: failureDetection === "immediate" ? undefined : { method: LINK_METHOD, onLink },
      streams: [
        ...standardServices(this.#checks),
        ...(isSeedDialectOff ? LEGACY_METHODS : []).map((method) => {
          return refusedService(method, LEGACY_OFF, () =>
            this.#engine?.reject("dialect-off", method),
          );
        }),
      ],
    };
  }
}
