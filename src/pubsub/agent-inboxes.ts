// The inboxes of the Redis agents. An agent sends nothing to them, because they get its messages from the primary.

import { type ChannelDirectory, inboxOf } from "./channel-directory.js";

export class AgentInboxes {
  readonly #directory: ChannelDirectory;
  /** The address of each listed agent, by its inbox. */
  #listed = new Map<string, string>();
  /** A failed agent is no longer listed. But messages would still be queued for it, and would then reach it twice. */
  #former = new Map<string, string>();

  constructor(directory: ChannelDirectory) {
    this.#directory = directory;
  }

  set(addresses: readonly string[]): void {
    const absent = [...this.#former].filter(([, address]) => this.#directory.isAbsent(address));
    this.#former = new Map([...absent, ...this.#listed]);
    this.#listed = new Map(addresses.map((address) => [inboxOf(address), address]));
  }

  has(inbox: string): boolean {
    return this.#listed.has(inbox) || this.#directory.isAbsent(this.#former.get(inbox) ?? "");
  }
}
