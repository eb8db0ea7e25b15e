// `gossip version`: prints the versions of gossip and Node.js, and the platform.

import { Command } from "commander";
import { VERSION } from "gossip/internal/peer.js";
import { addHelp } from "../common/help.js";

export function versionCommand(): Command {
  const command = new Command("version")
    .description("print the versions of gossip and its runtime")
    .option("--json", "print JSON")
    .action(({ json }: { readonly json?: true }) => {
      const platform = `${process.platform}-${process.arch}`;
      const versions = { gossip: VERSION, node: process.version, platform };
      if (json === true) console.log(JSON.stringify(versions, undefined, 2));
      else
        for (const [name, version] of Object.entries(versions)) console.log(`${name} ${version}`);
    });
  return addHelp(command, {
    examples: [
      ["gossip version", "of this command; a running agent may be another"],
      ["gossip version --json", "for scripts"],
    ],
  });
}
