// The list of Redis commands, from the server's own table.

import { COMMAND_GROUPS } from "../../src/redis/agent-commands/all-commands.js";
import { type Sections, table } from "./sections.js";

export function redisSections(): Sections {
  const rows = Object.entries(COMMAND_GROUPS).map(([group, commands]) => {
    const names = commands.map((name) => name.replace("|", " ").toUpperCase());
    return [group, names.sort().join(", ")];
  });
  return { commands: table(["group", "commands"], rows) };
}
