// Stands in for the kubelets: it registers the nodes, and runs the pods that the scheduler assigns to them.
// It enforces no resource limit, NetworkPolicy, seccomp profile or list of capabilities.

import { api, CORE, watch } from "../cluster/api.js";
import { log } from "../cluster/events.js";
import { Pod } from "./pod.js";
import { provisionVolumes } from "./volumes.js";

export const NODES = ["node-a", "node-b", "node-c"];
const LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const HEARTBEAT_EVERY_MS = 10_000;

/** All pods that were ever scheduled, by uid. */
const pods = new Map<string, Pod>();
const lostNodes = new Set<string>();
let pullMs = 2_000;

export async function startKubelets(): Promise<void> {
  for (const node of NODES) await register(node);
  void watch(`${CORE}/pods`, onPodChange);
  provisionVolumes();
}

export function setPullTime(ms: number): void {
  pullMs = ms;
}

/** The pods that are starting, running or terminating. */
export function livePods(): Pod[] {
  return [...pods.values()].filter((pod) => !pod.isGone);
}

/** Simulates a power cut: the node's pods stop without closing their connections, and its kubelet stops reporting. */
export function powerOff(node: string): void {
  log(`${node} loses power`);
  lostNodes.add(node);
  for (const pod of livePods()) if (pod.node === node) pod.powerOff();
}

export function isPoweredOff(ip: string): boolean {
  return [...pods.values()].some((pod) => pod.ip === ip && lostNodes.has(pod.node));
}

async function register(name: string): Promise<void> {
  const capacity = { cpu: "4", memory: "16Gi", pods: "110" };
  const ready = { type: "Ready", status: "True", lastHeartbeatTime: new Date() };
  await api("POST", "/api/v1/nodes", {
    metadata: { name, labels: { "kubernetes.io/hostname": name } },
    status: { capacity, allocatable: capacity, conditions: [ready] },
  });
  await api("POST", LEASES, { metadata: { name }, spec: leaseOf(name) });
  setInterval(() => {
    if (!lostNodes.has(name)) void api("PATCH", `${LEASES}/${name}`, { spec: leaseOf(name) });
  }, HEARTBEAT_EVERY_MS);
}

function leaseOf(node: string) {
  // The API requires microseconds.
  const renewTime = new Date().toISOString().replace("Z", "000Z");
  return { holderIdentity: node, leaseDurationSeconds: 40, renewTime };
}

function onPodChange(object, isDeleted: boolean): void {
  const { uid, deletionTimestamp, deletionGracePeriodSeconds = 0 } = object.metadata;
  const { nodeName } = object.spec;
  if (nodeName === undefined || lostNodes.has(nodeName)) return;
  if (!pods.has(uid) && !isDeleted) pods.set(uid, new Pod(object, pullMs));
  if (isDeleted || deletionTimestamp) void pods.get(uid)?.end(1000 * deletionGracePeriodSeconds);
}
