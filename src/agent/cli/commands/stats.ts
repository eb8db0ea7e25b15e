// `gossip stats`: the counters and gauges of an agent's peer.

import type { Command } from "commander";
import { printable } from "gossip/internal/peer.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { addHelp } from "../common/help.js";
import { printAnswer } from "../output/answer-output.js";
import { plainTable } from "../output/table.js";

interface StatsFlags extends ClientFlags {
  readonly filter?: string;
}

export function statsCommand(): Command {
  const command = clientCommand("stats", { needsAgent: true })
    .description("print the agent's counters and queue lengths")
    .option("--filter <text>", "only figures whose name contains the text")
    .action(async (flags: StatsFlags) => {
      const { filter = "" } = flags;
      const answer = await ask(flags, (client, options) => client.getStats({}, options));
      const entries = Object.entries(answer.figures)
        .filter(([name]) => name.includes(filter))
        .sort(([a], [b]) => (a < b ? -1 : 1));
      const shown = { ...answer, figures: Object.fromEntries(entries) };
      printAnswer("stats", shown, flags, () => {
        const rows = entries.map(([name, value]) => [printable(name), String(value)]);
        console.log(plainTable(["FIGURE", "VALUE"], rows, flags));
      });
    });
  return addHelp(command, {
    examples: [
      ["gossip stats", "all figures"],
      ["gossip stats --filter rejected", "rejected input, by reason"],
      ["gossip stats --json | jq .figures", "for scripts"],
    ],
    text: "For graphs, let Prometheus read /metrics at the admin address.",
  });
}
