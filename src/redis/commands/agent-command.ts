// The commands that an agent answers itself.

import type { Client } from "../clients/client.js";
import type { CommandOf, SharedServices, Words } from "../clients/services.js";
import type { Reply } from "../core/replies.js";

export type Services = SharedServices<Client>;
export type AgentCommand = CommandOf<Client>;
export type AgentCommands = Readonly<Record<string, Omit<AgentCommand, "name">>>;

export function atOnce(
  arity: number,
  run: (client: Client, args: Words) => Reply,
): AgentCommands[string] {
  return { arity, run };
}

export function inTurn(arity: number, run: AgentCommand["run"]): AgentCommands[string] {
  return { arity, waits: () => true, run };
}
