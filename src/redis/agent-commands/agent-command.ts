// The commands that an agent answers itself.

import type { Client } from "../clients/client.js";
import type { CommandOf, SharedServices, Words } from "../clients/shared-services.js";
import type { CommandName } from "../core/command-records.js";
import type { Reply } from "../core/replies.js";

export type Services = SharedServices<Client>;
export type AgentCommand = CommandOf<Client>;
export type Answer = Pick<AgentCommand, "waits" | "run">;
export type AgentCommands = { readonly [Name in CommandName]?: Answer };

export function outOfTurn(run: (client: Client, args: Words) => Reply): Answer {
  return { waits: () => false, run };
}

export function inTurn(run: Answer["run"]): Answer {
  return { waits: () => true, run };
}
