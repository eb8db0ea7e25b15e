// The objects that a cluster starts with: the shipped manifests, changed only as the manual tells an operator to.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { ROOT } from "../files/packages.js";

/** The scenarios act on the first Deployment or StatefulSet of a set-up. */
export const SET_UPS = {
  /** The shop, whose seed is a headless Service. */
  dns: () => shop({}),

  /** The shop, which lists its pods through the API, with the rule of the agents' manifest. */
  k8s() {
    const objects = shop({ GOSSIP_SEEDS: "k8s://app=shop" });
    const rulesOf = (each) => each.find(({ kind }) => kind === "Role").rules;
    rulesOf(objects).push(...rulesOf(read("deploy/kubernetes.yaml")));
    return objects;
  },

  /** The shop that was written for Redis, under `gossip run`. Only its image differs. */
  run: () => shop({}, "shop-on-redis"),

  /** Three agents that hold the shop's stores. */
  stores: () => [
    ...read("deploy/kubernetes-stores.yaml"),
    ...shop({ GOSSIP_SEEDS: "store-agents:7946", HOLD_STORES: "false" }),
  ],

  /** Three agents, without a shop or users. */
  agents: () => read("deploy/kubernetes.yaml"),
};

function read(manifest: string) {
  const documents = parseAllDocuments(readFileSync(join(ROOT, manifest), "utf8"));
  return documents.map((document) => document.toJS());
}

function shop(variables: Record<string, string>, image = "shop") {
  const objects = read("examples/shop/kubernetes.yaml");
  const pod = objects.find(({ kind }) => kind === "Deployment").spec.template.spec;
  const [container] = pod.containers;
  container.image = image;
  container.env = [
    ...container.env.filter(({ name }) => !(name in variables)),
    ...Object.entries(variables).map(([name, value]) => ({ name, value })),
  ];
  return objects;
}
