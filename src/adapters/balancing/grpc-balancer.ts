// The load balancer behind `gossip/grpc`: grpc-js's own round robin, which passes over degraded members and reports
// how each call ends.

import { type ChannelOptions, experimental, status } from "@grpc/grpc-js";
import type { Backend } from "./backends.js";
import type { TrialCalls } from "./trial-calls.js";

/** Its name in a service config. */
export const BALANCER_NAME = "gossip_round_robin";
/** The attribute by which the resolver hands over its {@link Routes}. With this prefix it reconnects nothing. */
export const ROUTES_KEY: string = `${experimental.SUBCHANNEL_ARGS_EXCLUDE_KEY_PREFIX}.gossip_routes`;

/** What the balancer needs to know of the endpoints. */
export interface Routes {
  /** By the address of a subchannel. */
  readonly backends: ReadonlyMap<string, Backend>;
  readonly trials: TrialCalls;
}

/** Statuses that speak against the server. All others speak of the call. */
const FAILURES: ReadonlySet<status> = new Set([
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.INTERNAL,
  status.UNAVAILABLE,
  status.DATA_LOSS,
]);

/** grpc-js reports a request that the caller cannot serialize as INTERNAL. */
const UNSENDABLE = "Request message serialization failure";

/** Makes the balancer known to grpc-js. */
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

  /** The next member in turn that may be called; a degraded one where no other is connected. */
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
