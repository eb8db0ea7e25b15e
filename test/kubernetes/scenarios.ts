// What an operator, or bad luck, does to a cluster. A plan's step is one of these names, followed by its arguments.

import { setTimeout as sleep } from "node:timers/promises";
import { api, CORE, kubectl } from "./cluster/api.js";
import { log, problems } from "./cluster/events.js";
import { NODES, powerOff, setPullTime } from "./kubelet/nodes.js";
import { ownPods, podsOn, settled, target } from "./workload.js";

/** How long a bad release runs before the operator undoes it. */
const BAD_RELEASE_MS = 45_000;
/** How long a cloud's controller takes to delete the Node of a lost machine. */
const NODE_DELETION_MS = 60_000;

/** The scenarios in which requests may fail. Any other scenario is a planned operation, and must fail no request. */
export const DISRUPTIVE_SCENARIOS: readonly string[] = ["vanish", "crash", "replace", "kubectl"];

export const SCENARIOS = {
  /** From now on, each new pod takes this long to pull its image. */
  pull(seconds: string) {
    setPullTime(1000 * Number(seconds));
  },

  async wait(seconds: string) {
    await sleep(1000 * Number(seconds));
  },

  async restart() {
    await kubectl(`rollout restart ${target()}`);
    await rolledOut();
  },

  /** A release of the shop joins the cluster but never gets ready, and is undone. */
  async "bad-release"() {
    await kubectl(`set image ${target()} shop=shop:wrong-port`);
    await sleep(BAD_RELEASE_MS);
    await kubectl(`rollout undo ${target()}`);
    await rolledOut();
  },

  async scale(count: string) {
    await kubectl(`scale ${target()} --replicas=${count}`);
    await settled();
  },

  /** Drains the node with the most pods. */
  async drain() {
    await drain([fullestNode()]);
  },

  /** Drains each node in turn, as an upgrade of Kubernetes does. */
  async "drain-each"() {
    for (const node of NODES) await drain([node]);
  },

  /** Drains all nodes but one together, which crowds the pods on that node. */
  async crowd() {
    await drain(NODES.slice(1));
  },

  /** The node with the most pods loses power, and never returns. */
  async vanish() {
    const node = fullestNode();
    powerOff(node);
    await sleep(NODE_DELETION_MS);
    await kubectl(`delete node ${node}`);
    await settled();
  },

  async "delete-all"() {
    await Promise.all(ownPods().map(({ name }) => api("DELETE", `${CORE}/pods/${name}`)));
    await settled();
  },

  /** One container crashes, and restarts in its pod. */
  async crash() {
    ownPods()[0].container.signal("SIGKILL");
    await settled();
  },

  /** One pod of the fullest node is killed without a shutdown, and replaced at another address. */
  async replace() {
    const [{ name, container }] = podsOn(fullestNode());
    container.signal("SIGKILL");
    await kubectl(`delete pod ${name} --grace-period=0 --force`);
    await settled();
  },

  /** `gossip check` must pass. */
  check,

  /** A pipeline restarts the pods, and checks as soon as the rollout is reported, while old pods still terminate. */
  async pipeline() {
    await kubectl(`rollout restart ${target()}`);
    await kubectl(`rollout status ${target()} --timeout=500s`);
    await check();
    await settled();
  },

  /** Runs a command in a pod, as `kubectl exec` does. The command must succeed. Its output goes to events.log. */
  async exec(...command: string[]) {
    const { code, output } = await ownPods()[0].container.exec(command);
    log(output);
    if (code !== 0) problems.push(`the command exited with ${code}`);
  },

  /** Runs any other kubectl command. Its output goes to events.log. */
  async kubectl(...args: string[]) {
    log(await kubectl(args.join(" ")));
    await settled();
  },
};

async function check(): Promise<void> {
  const { code, output } = await ownPods()
    .at(-1)
    .container.exec(["npx", "--no", "gossip", "check"]);
  log(output);
  if (code !== 0) problems.push(`gossip check exited with ${code}`);
}

function fullestNode(): string {
  return NODES.toSorted((a, b) => podsOn(b).length - podsOn(a).length)[0];
}

async function rolledOut(): Promise<void> {
  await kubectl(`rollout status ${target()} --timeout=500s`);
  await settled();
}

/** Drains the nodes, and uncordons them once every evicted pod runs elsewhere or is unschedulable. */
async function drain(nodes: readonly string[]): Promise<void> {
  await kubectl(`drain ${nodes.join(" ")} --delete-emptydir-data --timeout=200s`);
  await settled({ mayPend: true });
  await kubectl(`uncordon ${nodes.join(" ")}`);
  await settled();
}
