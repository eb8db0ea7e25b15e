// The seed source that lists pods through the Kubernetes API.

import { isIPv6 } from "node:net";
import { knownOptions } from "../../base/call-options.js";
import { parseAddress } from "../../base/core/address.js";
import { GossipError } from "../../base/core/errors.js";
import type { KubernetesClient, KubernetesOptions } from "../../transport/kubernetes-client.js";
import { namedSource, type SeedSource } from "./seed-source.js";

/** Options of {@link kubernetesPods}. */
export interface KubernetesPodsOptions extends KubernetesOptions {
  /** A label selector, as for `kubectl get pods -l`: `app=shop`. */
  readonly selector: string;
  /** The port on which the pods' peers listen. Default: this peer's port. */
  readonly port?: number | undefined;
}

interface Pod {
  readonly metadata?: { readonly deletionTimestamp?: string };
  readonly status?: {
    readonly phase?: string;
    readonly podIP?: string;
    readonly podIPs?: readonly { readonly ip: string }[];
  };
}

/**
 * A seed source that returns the pods that match a selector. Pods that are not ready count, so that a cold start
 * forms one cluster. The pod's service account needs a Role that allows `list` on `pods`.
 *
 * @throws {@link GossipError} INVALID_OPTION.
 */
export function kubernetesPods(options: KubernetesPodsOptions): SeedSource {
  const names = ["selector", "port", "namespace", "server", "serviceAccountDir"];
  const { selector, port, ...connection } = knownOptions("kubernetesPods", { ...options }, names);
  if (typeof selector !== "string" || selector.trim() === "") {
    throw new GossipError("INVALID_OPTION", 'kubernetesPods needs a selector, like "app=shop"');
  }
  if (port !== undefined && !(Number.isInteger(port) && port >= 1 && port <= 65_535)) {
    throw new GossipError("INVALID_OPTION", "port must be a whole number from 1 to 65535");
  }
  let client: KubernetesClient | undefined;
  return namedSource(`k8s://${selector}`, async (signal, own) => {
    // Loaded late, so that importing `gossip` does not load node:https.
    client ??= new (await import("../../transport/kubernetes-client.js")).KubernetesClient(
      connection,
    );
    const list = await client.call<{ readonly items?: readonly Pod[] }>({
      api: "api/v1",
      // Version 0 lets the API server answer from its cache, without asking etcd.
      resource: `pods?resourceVersion=0&labelSelector=${encodeURIComponent(selector)}`,
      permission: '"list" on pods',
      signal,
    });
    const hosts = (list?.items ?? []).flatMap((pod) => hostOf(pod, own));
    if (hosts.length > 0)
      return hosts.map((host) => (port === undefined ? host : `${host}:${port}`));
    // An empty answer would make each pod a cluster of its own.
    const message = `no pod with an IP address matches ${selector}: check the selector and the namespace`;
    throw new GossipError("LOOKUP_FAILED", message);
  });
}

function hostOf({ metadata, status: { phase, podIP, podIPs = [] } = {} }: Pod, own = ""): string[] {
  // A pod that has ended still shows its address, which another pod may have by now.
  const hasEnded = phase === "Succeeded" || phase === "Failed";
  if (!podIP || hasEnded || metadata?.deletionTimestamp !== undefined) return [];
  // The peer of a dual-stack pod may listen in one family only: presumably the same as ours.
  const family = parseAddress(own)?.hostType;
  const ip = podIPs.find(({ ip }) => (isIPv6(ip) ? "ipv6" : "ipv4") === family)?.ip ?? podIP;
  return [isIPv6(ip) ? `[${ip}]` : ip];
}
