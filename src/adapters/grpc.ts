// `gossip/grpc`: a @grpc/grpc-js resolver for targets such as `gossip:///?port=grpc&role=api`.

import { type ChannelOptions, experimental, Metadata, status } from "@grpc/grpc-js";
import type { AsyncItems } from "../base/async-items.js";
import { thrownText } from "../base/core/thrown.js";
import { inEmptyContext } from "../base/empty-context.js";
import { knownOptions } from "../base/input/call-options.js";
import type { MemberMap } from "../membership/member-map.js";
import type { MemberChange } from "../peer/members/list-watchers.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { type Backend, type BackendOptions, backendsOf, hostOf } from "./balancing/backends.js";
import {
  BALANCER_NAME,
  ROUTES_KEY,
  type Routes,
  registerBalancer,
} from "./balancing/grpc-balancer.js";
import { HostAddresses } from "./balancing/host-addresses.js";
import { TrialCalls } from "./balancing/trial-calls.js";
import { checkOption } from "./common/option-checks.js";

/** Options of {@link registerGossipResolver}. */
export interface GossipResolverOptions {
  /**
   * The URI scheme of the gRPC targets that this resolver handles. Default `gossip`. Each peer in a process needs its
   * own scheme.
   */
  readonly scheme?: string | undefined;
}

/**
 * The minimum interval between replies to a channel's resolution requests. Without it, a channel with no endpoints
 * would re-resolve in a tight loop.
 */
const REPEAT_MS = 1_000;
/**
 * A prefix that makes a target's path invalid as a host name. If grpc-js could parse the path as a host name, it would
 * connect through the HTTP proxy set in the environment.
 *
 * The prefix is removed when the channel creates its resolver. The path must not change after that, because connections
 * are pooled by target.
 */
const NO_HOST = "[";
const RESOLVED = new WeakSet<experimental.GrpcUri>();

/**
 * Registers a resolver that lets this process's gRPC clients call members through a `gossip:` target. The target's
 * parameter `port` is a port, or the metadata key that holds it. `near` is a metadata key, such as `zone`: members with
 * the same value as this peer are preferred. Any other parameter is a metadata value that a member must have. Calls are
 * balanced round robin, and each outcome is passed to {@link Peer.report}. A channel with its own service config
 * reports outcomes only if that config names the balancer `gossip_round_robin`.
 *
 * ```ts
 * import { Client, credentials } from "@grpc/grpc-js";
 * import { registerGossipResolver } from "gossip/grpc";
 *
 * registerGossipResolver(peer);
 * const client = new Client("gossip:///?port=grpc&role=api&near=zone", credentials.createInsecure());
 * ```
 *
 * If you set the channel option `grpc.default_authority`, also set `"grpc.enable_http_proxy": 0`. Otherwise grpc-js
 * dials the environment's proxy instead of the members.
 *
 * @throws GossipError INVALID_OPTION
 */
export function registerGossipResolver(peer: Peer, options: GossipResolverOptions = {}): void {
  refusePromise("registerGossipResolver", peer);
  knownOptions("registerGossipResolver", options, ["scheme"]);
  const { scheme = "gossip" } = options;
  checkOption("scheme", /^[a-z\d+.-]+$/i.test(scheme), 'letters, digits, "+", "." or "-"');
  class GossipResolver extends PeerResolver {
    constructor(
      target: experimental.GrpcUri,
      listener: experimental.ResolverListener,
      channelOptions: ChannelOptions,
    ) {
      if (target.path.startsWith(NO_HOST)) target.path = target.path.slice(1);
      RESOLVED.add(target);
      super(peer, target, listener, channelOptions);
    }

    static getDefaultAuthority(target: experimental.GrpcUri): string {
      const { authority } = target;
      if (!RESOLVED.has(target)) target.path = NO_HOST + target.path.replaceAll("]", "%5D");
      return authority === undefined || authority === "" ? scheme : authority;
    }
  }
  registerBalancer();
  experimental.registerResolver(scheme, GossipResolver);
}

/** A gRPC endpoint for one backend, with all IP addresses of its host. */
interface Target extends experimental.Endpoint {
  readonly backend: Backend;
}

class PeerResolver implements experimental.Resolver {
  readonly #peer: Peer;
  readonly #listener: experimental.ResolverListener;
  readonly #backends: BackendOptions;
  readonly #hasOwnConfig: boolean;
  /**
   * Whether the channel uses our balancer, `gossip_round_robin`. Our balancer limits a degraded member to an occasional
   * trial call. Other balancers cannot do that, so the resolver omits degraded members from their endpoint list.
   */
  readonly #hasOurBalancer: boolean;
  readonly #trials: TrialCalls;
  readonly #hosts: HostAddresses;
  #watch: AsyncItems<MemberChange> | undefined;
  /** The endpoint list that was last sent to the channel, as JSON, and the time it was sent. */
  #lastUpdate = "";
  #lastUpdateAtMs = Number.NEGATIVE_INFINITY;
  #cancelTimer: (() => void) | undefined;

  constructor(
    peer: Peer,
    { path }: experimental.GrpcUri,
    listener: experimental.ResolverListener,
    options: ChannelOptions,
  ) {
    this.#peer = peer;
    this.#listener = listener;
    this.#backends = backendsIn(path);
    this.#hosts = new HostAddresses(peer, () => {
      if (this.#watch !== undefined) this.#updateChannel(false);
    });
    const ownConfig = options["grpc.service_config"];
    this.#hasOwnConfig = ownConfig !== undefined;
    this.#hasOurBalancer = ownConfig?.includes(BALANCER_NAME) ?? true;
    this.#trials = new TrialCalls(peer);
  }

  updateResolution(): void {
    if (this.#watch === undefined) void inEmptyContext(() => this.#follow());
    const { now, setTimer } = this.#peer.environment;
    const waitMs = Math.max(0, this.#lastUpdateAtMs + REPEAT_MS - now());
    this.#cancelTimer ??= setTimer(() => this.#updateChannel(true), waitMs);
  }

  destroy(): void {
    void this.#watch?.return?.(undefined);
    this.#watch = undefined;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#lastUpdate = "";
    this.#lastUpdateAtMs = Number.NEGATIVE_INFINITY;
  }

  async #follow(): Promise<void> {
    try {
      const watch = this.#peer.watch();
      this.#watch = watch;
      let seen: MemberMap | undefined;
      for await (const _ of watch) {
        // The watch emits one event per member at first, and then one per change. Update the channel only once for each
        // version of the member list.
        const members = this.#peer.members();
        if (this.#watch === watch && members !== seen) this.#updateChannel(false);
        seen = members;
      }
    } catch {
      // The peer has stopped. The channel receives that error on its next resolution request.
    }
  }

  /**
   * Sends the current endpoints to the channel. An unchanged list is sent only if the channel requested a resolution.
   */
  #updateChannel(isAsked: boolean): void {
    const result = this.#resolveEndpoints();
    if (result === undefined) return;
    const backends = byAddress(result.ok ? result.value : []);
    const text = JSON.stringify(
      Array.from(backends, ([at, { member, isOnTrial }]) => [at, member.address, isOnTrial]),
    );
    if (!isAsked && text === this.#lastUpdate) return;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    // Detect that the channel has just lost its last endpoint, so that its endpoints are cleared below. A peer that is
    // shutting down does not clear them, so that the remaining calls can still use them.
    const hasLostLast = !result.ok && this.#lastUpdate.length > "[]".length && !this.#peer.isEnding;
    this.#lastUpdate = text;
    this.#lastUpdateAtMs = this.#peer.environment.now();
    const config = { loadBalancingConfig: [{ [BALANCER_NAME]: {} }], methodConfig: [] };
    const ourConfig = experimental.statusOrFromValue(config);
    const attributes = { [ROUTES_KEY]: { backends, trials: this.#trials } satisfies Routes };
    // When the last endpoint is gone, send the channel an empty list with our balancer's config, and then the error.
    // Both are needed. With only the error, every balancer would keep its old endpoints. With only the empty list,
    // `round_robin` would queue calls and `pick_first` would keep its connection.
    if (hasLostLast)
      this.#listener(
        experimental.statusOrFromValue([]),
        attributes,
        ourConfig,
        result.error.details,
      );
    this.#listener(result, attributes, this.#hasOwnConfig ? null : ourConfig, "");
  }

  /** Returns the endpoints or an error. Returns undefined while the first DNS lookup of every backend is pending. */
  #resolveEndpoints(): experimental.StatusOr<Target[]> | undefined {
    try {
      const found = backendsOf(this.#peer, this.#backends).filter(
        ({ isOnTrial }) => this.#hasOurBalancer || !isOnTrial,
      );
      const endpoints = found.flatMap((backend) => {
        const hosts = this.#hosts.of(hostOf(backend));
        const { port } = backend;
        return hosts === undefined
          ? []
          : { backend, addresses: hosts.map((host) => ({ host, port })) };
      });
      if (endpoints.length > 0) return experimental.statusOrFromValue(endpoints);
      if (found.length > 0) return undefined;
      const { where = "all", port } = this.#backends;
      const listed = this.#peer.members().size;
      return unavailable(
        `none of ${listed} members can serve this call (${where}, with a port in ${port})`,
      );
    } catch (error) {
      return unavailable(thrownText(error));
    }
  }
}

function byAddress(targets: readonly Target[]): ReadonlyMap<string, Backend> {
  return new Map(
    targets.flatMap(({ addresses, backend }) =>
      addresses.map(
        (address) => [experimental.subchannelAddressToString(address), backend] as const,
      ),
    ),
  );
}

function unavailable(details: string): experimental.StatusOr<never> {
  const error = { code: status.UNAVAILABLE, details, metadata: new Metadata() };
  return experimental.statusOrFromError(error);
}

/** Parses a query such as `?port=grpc&near=zone&role=api` into backend options. */
function backendsIn(path: string): BackendOptions & { readonly where?: string | undefined } {
  const {
    port = "port",
    near,
    ...wanted
  } = Object.fromEntries(new URLSearchParams(path.split("?").slice(1).join("?")));
  const terms = Object.entries(wanted).map(
    ([key, value]) => `metadata.${key} = ${JSON.stringify(value)}`,
  );
  return {
    port: /^\d+$/.test(port) ? Number(port) : port,
    near,
    where: terms.length === 0 ? undefined : terms.join(" and "),
  };
}
