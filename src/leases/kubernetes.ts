// A lease store with one Kubernetes Lease object for each record.

import { createHash } from "node:crypto";
import { GossipError } from "../base/core/errors.js";
import { knownOptions } from "../base/input/call-options.js";
import {
  KUBERNETES_OPTIONS,
  KubernetesClient,
  type KubernetesOptions,
} from "../transport/kubernetes-client.js";
import { checkedLease, type Lease } from "./lease.js";

/** Options of {@link kubernetesLease}. */
export interface KubernetesLeaseOptions extends KubernetesOptions {
  /**
   * The prefix added to a singleton's name to form the name of its Lease. Clusters that share a namespace need
   * different prefixes. Default `gossip-`.
   */
  readonly prefix?: string | undefined;
  /**
   * How long a member may run a singleton without renewing its lease. This is also the failover delay after a crash.
   * Default 15,000; at least 100.
   */
  readonly durationMs?: number | undefined;
}

interface LeaseObject {
  readonly metadata: {
    readonly resourceVersion: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseTransitions?: number;
    readonly leaseDurationSeconds?: number;
  };
}

const LEASES = {
  api: "apis/coordination.k8s.io/v1",
  permission: '"get", "create" and "update" on leases in the API group coordination.k8s.io',
};
const PREFIX = /^([a-z0-9][-a-z0-9]{0,62})?$/;
const PLAIN_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;
/** The annotation that stores the duration in milliseconds, because the Lease's own field holds only whole seconds. */
const DURATION = "gossip/duration-ms";
/**
 * The annotation that stores the Lease's previous `resourceVersion`, so that every write changes the object. Kubernetes
 * does not assign a new `resourceVersion` if an update changes nothing.
 */
const REPLACES = "gossip/replaces";
const NOT_FOUND = 404;
const CONFLICT = 409;

/**
 * Returns a lease store for `peer.singleton` that uses the Kubernetes API. It authenticates as the pod's service
 * account, which needs `get`, `create` and `update` on `leases`. The fencing token is the Lease's `leaseTransitions`.
 *
 * @throws `GossipError` INVALID_OPTION if an option is invalid, or if `server` is missing outside a pod.
 */
export function kubernetesLease(options: KubernetesLeaseOptions = {}): Lease {
  const names = [...KUBERNETES_OPTIONS, "prefix", "durationMs"];
  const { prefix = "gossip-", durationMs } = knownOptions("kubernetesLease", options, names);
  if (typeof prefix !== "string" || !PREFIX.test(prefix)) {
    const message =
      "prefix must be at most 63 lower-case letters, digits and hyphens, such as shop-";
    throw new GossipError("INVALID_OPTION", message);
  }
  const client = new KubernetesClient(options);
  const get = (name: string, signal: AbortSignal): Promise<LeaseObject | undefined> => {
    const resource = `leases/${prefix}${objectName(name)}`;
    return client.call({ ...LEASES, resource, signal, expectedStatus: NOT_FOUND });
  };
  return checkedLease({
    durationMs,
    async read(name, signal) {
      const lease = await get(name, signal);
      if (lease === undefined) return undefined;
      const { metadata, spec = {} } = lease;
      return {
        holder: spec.holderIdentity ?? "",
        token: spec.leaseTransitions ?? 0,
        durationMs:
          Number(metadata.annotations?.[DURATION]) || 1_000 * (spec.leaseDurationSeconds ?? 0),
        revision: metadata.resourceVersion,
      };
    },
    async write(name, record, revision, signal) {
      // Read the stored Lease first, because an update replaces the whole object. The update must also carry the stored
      // `uid`. Otherwise Kubernetes would recreate a deleted Lease without checking the revision.
      const stored = revision === undefined ? undefined : await get(name, signal);
      if (stored?.metadata.resourceVersion !== revision) return undefined;
      const metadata = {
        ...stored?.metadata,
        name: prefix + objectName(name),
        annotations: {
          ...stored?.metadata.annotations,
          [DURATION]: String(record.durationMs),
          [REPLACES]: revision ?? "",
        },
      };
      const spec = {
        ...stored?.spec,
        holderIdentity: record.holder,
        leaseTransitions: record.token,
        leaseDurationSeconds: Math.ceil(record.durationMs / 1_000),
        // `renewTime` is only informational. Kubernetes requires microsecond precision in this timestamp.
        renewTime: new Date().toISOString().replace("Z", "000Z"),
      };
      const written = await client.call<LeaseObject>({
        ...LEASES,
        method: revision === undefined ? "POST" : "PUT",
        resource: revision === undefined ? "leases" : `leases/${metadata.name}`,
        body: { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata, spec },
        expectedStatus: CONFLICT,
        signal,
      });
      return written?.metadata.resourceVersion;
    },
  });
}

/**
 * Converts a singleton's name to a valid object name. An invalid name is reduced to its letters and digits, and a hash
 * is appended to keep it unique.
 */
function objectName(name: string): string {
  if (PLAIN_NAME.test(name)) return name;
  const words = name.toLowerCase().match(/[a-z0-9]+/g) ?? ["lease"];
  return `${words.join("-")}.${createHash("sha256").update(name).digest("hex").slice(0, 16)}`;
}
