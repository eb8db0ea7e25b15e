// A plan says what happens in one cluster, as in "k8s: scale 1, pull 25, drain".

import { DISRUPTIVE_SCENARIOS, SCENARIOS } from "./scenarios.js";
import { SET_UPS } from "./set-ups.js";

export const RELEASE_PLANS: readonly string[] = [
  // After `drain-each`, the last node is empty, so two of the three pods share a machine, which the arbiter allows.
  "dns: check, pipeline, bad-release, scale 5, scale 2, check, scale 3, drain-each, check, crash, replace, check",
  // The next two plans order their steps differently, because two clusters that replace all their pods at the same time
  // would starve each other of CPU. After `vanish`, a new pod beside the survivor has no keys for three minutes. The
  // first plan deletes all pods in that time, and the second plan waits first.
  "dns: crowd, vanish, pull 25, kubectl delete pods --all --wait=false, scale 1, drain",
  "k8s: scale 1, pull 25, drain, scale 3, crowd, vanish, wait 180, delete-all",
  "run: crash, check, pull 25, delete-all, check",
  "stores: restart, drain-each, delete-all",
  "agents: restart, drain-each",
];

export interface Step {
  readonly text: string;
  readonly mayFailRequests: boolean;
  readonly run: () => unknown;
}

export function parsePlan(plan: string): { setUp: string; steps: Step[] } {
  const [setUp = "", list = ""] = plan.split(/:(.*)/s);
  checkName("set-up", setUp, SET_UPS);
  const texts = list.split(",").map((text) => text.trim());
  return { setUp, steps: texts.filter((text) => text !== "").map(parseStep) };
}

function parseStep(text: string): Step {
  const [name = "", ...args] = text.split(/\s+/);
  checkName("scenario", name, SCENARIOS);
  const mayFailRequests = DISRUPTIVE_SCENARIOS.includes(name);
  return { text, mayFailRequests, run: () => SCENARIOS[name](...args) };
}

function checkName(kind: string, name: string, table: object): void {
  if (Object.hasOwn(table, name)) return;
  throw new Error(`There is no ${kind} "${name}". Choose from: ${Object.keys(table).join(", ")}.`);
}
