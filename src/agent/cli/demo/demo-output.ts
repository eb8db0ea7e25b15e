// The demo's output: text and a table for people, or a line of JSON for each step.

import { DEFAULT_ADMIN_ADDRESS } from "../../admin/common/options.js";
import { formatDuration } from "../output/output.js";
import { plainTable } from "../output/table.js";
import type { DemoAgent } from "./demo-agent.js";

/** An event that the demo reports. */
type DemoEvent =
  | { readonly type: "dashboard"; readonly agent: DemoAgent }
  | { readonly type: "scene"; readonly text: string }
  | {
      readonly type: "step";
      readonly step: string;
      readonly round: number;
      readonly text: string;
      readonly afterMs: number;
      readonly agents: readonly DemoAgent[];
    }
  | { readonly type: "end"; readonly text: string };

/** Prints one event to standard output. */
export type PrintEvent = (event: DemoEvent) => void;

/** Prints an event as text. */
export function printAsText(event: DemoEvent): void {
  switch (event.type) {
    case "dashboard":
      return console.log(dashboardText(event.agent));
    case "step":
      console.log(`  ${formatDuration(event.afterMs)} later, ${event.text}.`);
      if (event.step === "join") console.log(`\n${agentTable(event.agents)}`);
      return;
    case "scene":
    case "end":
      return console.log(`\n${event.text}`);
    default:
      event satisfies never;
  }
}

/** Prints a demo event as a line of JSON. Events of type `scene`, which only narrate what comes next, are left out. */
export function printAsJson(event: DemoEvent): void {
  switch (event.type) {
    case "dashboard": {
      const { name, admin, pid } = event.agent;
      return printLine({ type: event.type, url: urlOf(admin), agent: name, pid });
    }
    case "scene":
      return;
    case "step":
      return printLine({
        ...event,
        afterMs: Math.round(event.afterMs),
        agents: event.agents.map(agentJson),
      });
    case "end":
      return printLine(event);
    default:
      event satisfies never;
  }
}

function dashboardText({ name, admin }: DemoAgent): string {
  const place = `Dashboard: ${urlOf(admin)} shows the cluster as ${name} sees it.`;
  if (admin === DEFAULT_ADMIN_ADDRESS) return place;
  return `${place}\n(Something else listens at ${DEFAULT_ADMIN_ADDRESS}, so this is a free port.)`;
}

function agentTable(agents: readonly DemoAgent[]): string {
  const rows = agents.map(({ name, address, admin, pid, listed }) => {
    return [name, address, urlOf(admin), String(pid), listed.join(" ")];
  });
  return plainTable(["AGENT", "ADDRESS", "DASHBOARD", "PROCESS", "LISTS"], rows);
}

function agentJson({ name, address, admin, pid, isRunning }: DemoAgent): object {
  return { name, address, admin, pid, isRunning };
}

function urlOf(admin: string): string {
  return `http://${admin}/`;
}

function printLine(value: object): void {
  console.log(JSON.stringify(value));
}
