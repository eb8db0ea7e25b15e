// The seed source that lists pods through the Kubernetes API.

import { isIP, isIPv6 } from "node:net";
import { GossipError } from "../../base/core/errors.js";
import { parseAddress } from "../../base/core/members/address.js";
import { knownOptions } from "../../base/input/call-options.js";
import type { KubernetesClient, KubernetesOptions } from "../../transport/kubernetes-client.js";
import { namedSource, type SeedSource } from "./seed-source.js";
import { setTerminating } from "./terminating-pods.js";

/** Options of {@link kubernetesPods}. */
export interface KubernetesPodsOptions extends KubernetesOptions {
  /** A label selector in the syntax of `kubectl get pods -l`, such as `app=shop`. */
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

interface PodAddress {
  readonly ip: string;
  readonly isTerminating: boolean;
}

/** A list of pods, or the table that `kubectl get pods -o wide` prints. */
interface PodList {
  readonly metadata?: { readonly continue?: string };
  readonly items?: readonly Pod[];
  readonly columnDefinitions?: readonly { readonly name: string }[];
  readonly rows?: readonly { readonly cells: readonly unknown[] }[];
}

/**
 * The Accept header that requests the pod list as a table. A table row has about 150 bytes, while a complete pod object
 * has several kilobytes.
 */
const TABLE = "application/json;as=Table;g=meta.k8s.io;v=v1, application/json";
const PAGE_PODS = 100;
/**
 * A field selector that excludes terminated pods. Such pods still show their IP address, which may have been reassigned
 * to another pod.
 */
const NOT_ENDED = "status.phase!=Succeeded,status.phase!=Failed";

/**
 * Creates a seed source that returns the addresses of the pods that match a label selector. Pods that are not ready are
 * included, so that a cold start forms a single cluster. So are terminating pods, because they may hold the data. The
 * pod's service account needs a Role that allows `list` on `pods`.
 *
 * @throws {@link GossipError} INVALID_OPTION if the selector is missing or the port is invalid.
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
    // Imported lazily, so that importing `gossip` does not load node:https.
    client ??= new (await import("../../transport/kubernetes-client.js")).KubernetesClient(
      connection,
    );
    const pods = await listPods(
      client,
      selector,
      isIP(parseAddress(own ?? "")?.host ?? ""),
      signal,
    );
    const addressOf = ({ ip }: PodAddress): string =>
      `${isIPv6(ip) ? `[${ip}]` : ip}${port === undefined ? "" : `:${port}`}`;
    const terminating = pods.filter(({ isTerminating }) => isTerminating).map(({ ip }) => ip);
    setTerminating(JSON.stringify([selector, connection]), terminating);
    if (pods.length > 0) return pods.map(addressOf);
    // Fail instead of returning an empty list, which would make each pod start a cluster of its own.
    const message = `no pod with an IP address matches ${selector}: check the selector and the namespace`;
    throw new GossipError("LOOKUP_FAILED", message);
  });
}

/**
 * Lists the IP addresses of the matching pods. The peer in a dual-stack pod may listen on only one IP family, so we
 * prefer `family`, which is our own (4 or 6, or 0 if unknown).
 */
async function listPods(
  client: KubernetesClient,
  labelSelector: string,
  family: number,
  signal: AbortSignal,
): Promise<PodAddress[]> {
  const list = async (query: object, accept = "application/json"): Promise<PodList> => {
    const resource = `pods?${new URLSearchParams({ labelSelector, fieldSelector: NOT_ENDED, ...query })}`;
    const call = { api: "api/v1", resource, accept, permission: '"list" on pods', signal };
    return (await client.call<PodList>(call)) ?? {};
  };
  // Version 0 lets the API server answer from its cache, without asking etcd.
  const table = await list({ resourceVersion: "0", includeObject: "None" }, TABLE);
  if (table.items !== undefined) return table.items.flatMap((pod) => ipOf(pod, family));
  const first = firstIpsOf(table);
  if (first?.every(({ ip }) => family === 0 || isIP(ip) === family)) return first;
  // Fall back to fetching the complete pod objects, because the table lacks a needed column or shows an address of the
  // wrong IP family. The table shows only each pod's first address. Paging bounds the memory.
  const ips: PodAddress[] = [];
  let next = "";
  do {
    const { items = [], metadata } = await list({ limit: String(PAGE_PODS), continue: next });
    ips.push(...items.flatMap((pod) => ipOf(pod, family)));
    next = metadata?.continue ?? "";
  } while (next !== "");
  return ips;
}

/**
 * The primary IP addresses in the table. Returns undefined if a column is missing, because Kubernetes does not
 * guarantee the columns.
 */
function firstIpsOf({ columnDefinitions = [], rows }: PodList): PodAddress[] | undefined {
  const names = columnDefinitions.map(({ name }) => name);
  const [ipAt, statusAt] = [names.indexOf("IP"), names.indexOf("Status")];
  if (ipAt < 0 || statusAt < 0) return undefined;
  return (rows ?? [])
    .map(({ cells }) => ({
      ip: String(cells[ipAt]),
      isTerminating: cells[statusAt] === "Terminating",
    }))
    .filter(({ ip }) => isIP(ip) !== 0);
}

function ipOf({ metadata, status }: Pod, family: number): PodAddress[] {
  const { phase, podIP, podIPs = [] } = status ?? {};
  const hasEnded = phase === "Succeeded" || phase === "Failed";
  if (!podIP || hasEnded) return [];
  const ip = podIPs.find((each) => isIP(each.ip) === family)?.ip ?? podIP;
  return [{ ip, isTerminating: metadata?.deletionTimestamp !== undefined }];
}
