// `gossip redis`: commands for servers that speak Redis's protocol.

import { Command } from "commander";
import { addHelp } from "../common/help.js";

export function redisCommand(): Command {
  const copy = new Command("copy")
    .description("copy every key from one Redis server or agent to another")
    .argument("<from>", "a URL, such as redis://:password@host:6379 or rediss://host")
    .argument("<to>", "a URL of the same kind")
    .option("--overwrite", "replace the keys that the target already has")
    .action(async (from: string, to: string, { overwrite }: { overwrite?: true }) => {
      const { copyServer } = await import("./copy-server.js");
      await copyServer(from, to, overwrite === true);
    });
  addHelp(copy, {
    examples: [
      ["gossip redis copy redis://old-host redis://127.0.0.1", "move in"],
      ["gossip redis copy redis://127.0.0.1 rediss://:secret@new-host", "move out"],
    ],
    text: "Stop the writers first. It copies all databases. It names each key that it leaves behind, and then exits with 1.",
  });
  const command = new Command("redis").description("move keys from or to Redis").addCommand(copy);
  return addHelp(command, {
    examples: [["gossip redis copy redis://old-host redis://127.0.0.1", "copy all keys"]],
  });
}
