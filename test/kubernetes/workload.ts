// The Deployment or StatefulSet that the scenarios act on.

import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { api, CORE, kubectl } from "./cluster/api.js";
import { until } from "./cluster/events.js";
import { shell } from "./cluster/programs.js";
import { livePods } from "./kubelet/nodes.js";
import type { Pod } from "./kubelet/pod.js";

/** After an unfinished hand-over, the shop's new pods wait two minutes for the journals of the old pods. */
const SETTLE_BOUND_MS = 300_000;
/** The time for the controllers to react to a command. Until then, the pods still look settled. */
const REACTION_MS = 2_000;

let workload: { kind: string; name: string };

/** Creates the manual's Secrets and the given objects, and waits for their pods. */
export async function apply(objects): Promise<void> {
  const command = `${process.env.APP}/node_modules/gossip/dist/cli/main.js`;
  const newKey = () => shell(`'${process.execPath}' '${command}' keys generate`).trim();
  const keys = newKey();
  const secrets = [
    secret("shop", { SESSION_SECRET: newKey(), GOSSIP_KEYS: keys }),
    secret("gossip-keys", { keys }),
    secret("store-agents", { token: newKey(), keys }),
  ];
  const list = { apiVersion: "v1", kind: "List", items: [...secrets, ...objects] };
  writeFileSync("objects.json", JSON.stringify(list));
  await kubectl("apply -f objects.json");

  const { kind, metadata } = objects.find(({ spec }) => spec?.template !== undefined);
  workload = { kind: kind.toLowerCase(), name: metadata.name };
  await settled();
}

function secret(name: string, stringData: Record<string, string>) {
  return { apiVersion: "v1", kind: "Secret", metadata: { name }, stringData };
}

/** The workload's name for kubectl, such as deployment/shop. */
export function target(): string {
  return `${workload.kind}/${workload.name}`;
}

export async function replicas(): Promise<number> {
  const path = `/apis/apps/v1/namespaces/default/${workload.kind}s/${workload.name}`;
  return (await api("GET", path)).spec.replicas;
}

export function ownPods(): Pod[] {
  return livePods().filter(({ name }) => name.startsWith(workload.name));
}

export function podsOn(node: string): Pod[] {
  return ownPods().filter((pod) => pod.node === node);
}

/** Waits until all pods are ready and none is terminating. `mayPend` excuses the pods that fit on no node. */
export async function settled({ mayPend = false } = {}): Promise<void> {
  const count = await replicas();
  await sleep(REACTION_MS);
  await until("all pods to be ready", SETTLE_BOUND_MS, async () => {
    const excused = mayPend ? await countUnschedulable() : 0;
    const areReady = livePods().every((pod) => pod.isReady && !pod.isEnding);
    return areReady && ownPods().length + excused === count;
  });
}

async function countUnschedulable(): Promise<number> {
  const { items } = await api("GET", `${CORE}/pods`);
  return items
    .filter(({ metadata }) => metadata.name.startsWith(workload.name))
    .filter(({ status }) => status.conditions?.some(({ reason }) => reason === "Unschedulable"))
    .length;
}
