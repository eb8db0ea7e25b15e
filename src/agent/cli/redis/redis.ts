// `gossip redis`: commands for servers that speak Redis's protocol.

import { Command, Option } from "commander";
import { DEFAULT_MAX_BYTES, parseSetting } from "gossip/internal/peer.js";
import { settingOf } from "../agent/agent-settings.js";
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
  const command = new Command("redis")
    .description("check whether an application fits, and move its keys from or to Redis")
    .addCommand(checkCommand())
    .addCommand(copy);
  return addHelp(command, {
    examples: [["gossip redis copy redis://old-host redis://127.0.0.1", "copy all keys"]],
  });
}

function checkCommand(): Command {
  const setting = settingOf("redisMaxBytes");
  const limit = new Option(setting.flag, "the limit that the agents will have (default: 256MiB)")
    .env("GOSSIP_REDIS_MAX_BYTES")
    .argParser((text) => parseSetting("redisMaxBytes", setting, text, "--redis-max-bytes"));
  const check = new Command("check")
    .description("say whether the commands, types and size of a running Redis fit")
    .argument("<url>", "a URL, such as redis://:password@host:6379 or rediss://host")
    .addOption(limit)
    .action(
      async (url: string, { redisMaxBytes = DEFAULT_MAX_BYTES }: { redisMaxBytes?: number }) => {
        const { checkServer } = await import("./check-server.js");
        await checkServer(url, redisMaxBytes);
      },
    );
  return addHelp(check, {
    examples: [["gossip redis check redis://old-host", "before you move in"]],
    text: "It only reads, and sees the commands since the server's start. It exits with 1 if something does not fit.",
  });
}
