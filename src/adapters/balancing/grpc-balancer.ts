// The load balancer behind `gossip/grpc`. It wraps the round-robin balancer of grpc-js, skips degraded members, and
// reports the outcome of each call to the peer.

import { type ChannelOptions, experimental, status } from "@grpc/grpc-js";
import type { Backend } from "./backends.js";
import type { TrialCalls } from "./trial-calls.js";

/** The name that selects this balancer in a gRPC service config. */
export const BALANCER_NAME = "gossip_round_robin";
/**
 * The name of the attribute through which the resolver passes its {@link Routes} to the balancer. Because of the name's
 * prefix, grpc-js omits the attribute from the subchannel options. A change of routes therefore causes no reconnect.
 */
export const ROUTES_KEY: string = `${experimental.SUBCHANNEL_ARGS_EXCLUDE_KEY_PREFIX}.gossip_routes`;

/** The information about the endpoints that the resolver passes to the balancer. */
export interface Routes {
  /** The backend behind each gRPC subchannel, keyed by the subchannel's address. */
  readonly backends: ReadonlyMap<string, Backend>;
  readonly trials: TrialCalls;
}

/** Status codes that count as a failure of the server. Any other code is attributed to the call itself. */
const FAILURES: ReadonlySet<status> = new Set([
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.INTERNAL,
  status.UNAVAILABLE,
  status.DATA_LOSS,
]);

/**
 * The start of the error text for a request that the client failed to serialize. grpc-js reports this failure as
 * INTERNAL, but the server is not at fault.
 */
const UNSENDABLE = "Request message serialization failure";

/** Registers the balancer with grpc-js. */
export function registerBalancer(): void {
  experimental.registerLoadBalancerType(BALANCER_NAME, ReportingBalancer, BalancerConfig);
}

class BalancerConfig implements experimental.TypedLoadBalancingConfig {
  static createFromJson(): BalancerConfig {
    return new BalancerConfig();
  }

  getLoadBalancerName(): string {
    return BALANCER_NAME;
  }

  toJsonObject(): object {
    return { [BALANCER_NAME]: {} };
  }
}

class ReportingBalancer extends experimental.ChildLoadBalancerHandler {
  #routes: Routes | undefined;

  constructor(helper: experimental.ChannelControlHelper) {
    super(
      experimental.createChildChannelControlHelper(helper, {
        updateState: (state, picker, message) => {
          helper.updateState(state, { pick: (call) => this.#pick(picker, call) }, message);
        },
      }),
    );
  }

  override updateAddressList(
    endpoints: experimental.StatusOr<experimental.Endpoint[]>,
    _config: experimental.TypedLoadBalancingConfig,
    options: ChannelOptions,
    note: string,
  ): boolean {
    this.#routes = options[ROUTES_KEY];
    const config = experimental.parseLoadBalancingConfig({ round_robin: {} });
    return super.updateAddressList(endpoints, config, options, note);
  }

  /**
   * Picks the next member in round-robin order. A degraded member is skipped, except for an occasional call that tests
   * whether it has recovered, or if no other member is connected.
   */
  #pick(picker: experimental.Picker, call: experimental.PickArgs): experimental.PickResult {
    if (this.#routes === undefined) return picker.pick(call);
    const { backends, trials } = this.#routes;
    for (let left = backends.size; ; left -= 1) {
      const result = picker.pick(call);
      const backend = backends.get(result.subchannel?.getAddress() ?? "");
      if (backend === undefined) return result;
      const { address } = backend.member;
      if (backend.isOnTrial && left > 0 && !trials.take(address)) continue;
      const onCallEnded = (code: status, details: string): void => {
        if (code === status.CANCELLED || details.startsWith(UNSENDABLE)) return;
        trials.report(address, FAILURES.has(code) ? "failed" : "ok");
      };
      return { ...result, onCallEnded };
    }
  }
}
