// The commands that a client has queued since MULTI.

import { PRIMARY_COMMANDS, type PrimaryCommand } from "../core/commands/primary-commands.js";
import { LIMITS, WORD_BYTES } from "../core/limits.js";
import { databaseOf } from "../core/numbers.js";
import { detached, pack } from "../core/packing.js";
import { caught, Refusal, type Reply } from "../core/replies.js";
import type { CommandOf, Words } from "./shared-services.js";

export class Transaction<Client> {
  /** Each packed command. */
  readonly commands: string[] = [];
  /** The commands that only the agent can answer, by their positions. */
  readonly ofAgent = new Map<number, (client: Client) => Reply | Promise<Reply>>();
  isWrite = false;
  /** Whether a command could not be queued, so that EXEC must fail. */
  isAborted = false;
  /** The database that the last valid SELECT has named. */
  database: number | undefined;
  #packedBytes = 0;

  /** The memory that the commands take. */
  get bytes(): number {
    return this.#packedBytes + 4 * WORD_BYTES * this.commands.length;
  }

  add(given: CommandOf<Client> | PrimaryCommand, words: Words): void {
    const packed = detached(pack(words));
    this.#packedBytes += packed.length;
    if (this.#packedBytes > LIMITS.commandBytes) {
      this.commands.length = 0;
      this.#packedBytes = 0;
      throw new Refusal("a transaction of over 32 MiB", "split it");
    }
    if (this.isAborted) return;
    const command = given.isAtPrimary ? given : (PRIMARY_COMMANDS.get(given.name) ?? given);
    if (command.isAtPrimary) this.isWrite ||= command.access !== "read";
    else {
      const args = words.slice(command.nameLength);
      this.ofAgent.set(this.commands.length, (client) => command.run(client, args));
    }
    const selected =
      command.name === "select" ? caught(() => databaseOf(words[1] ?? "")) : undefined;
    if (typeof selected === "number") this.database = selected;
    this.commands.push(packed);
  }
}
