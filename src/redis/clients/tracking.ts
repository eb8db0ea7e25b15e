// What one client has chosen with CLIENT TRACKING, and the messages that tell it which keys have changed.

import { keysOf } from "../core/command-keys.js";
import { type CommandRecord, nameOf, RECORDS } from "../core/command-records.js";
import { unpack } from "../core/packing.js";
import { encodeReply, type Protocol, type Reply } from "../core/replies.js";
import type { Tracker, Trackers } from "../services/trackers.js";
import type { CommandQueue } from "./command-queue.js";
import type { ClientOutput, Words } from "./shared-services.js";

/** What tracking needs of its client, and of the client to which it redirects. */
interface Party {
  readonly id: number;
  readonly protocol: Protocol;
  readonly isSubscribed: boolean;
  readonly output: ClientOutput;
  readonly queue: CommandQueue;
  readonly services: {
    readonly trackers: Trackers;
    readonly clients: ReadonlyMap<number, Party>;
  };
}

export class Tracking implements Tracker {
  readonly id: number;
  readonly reads = new Map<string, number>();
  prefixes: readonly string[] = [];
  mode: "optin" | "optout" | undefined;
  skipsOwn = false;
  /** The id of the client that gets the messages, or 0. */
  redirectId = 0;
  isRedirectBroken = false;
  /** Whether CLIENT CACHING has reversed the mode for the next command or transaction. */
  isReversed = false;
  readonly #client: Party;

  constructor(client: Party) {
    this.id = client.id;
    this.#client = client;
  }

  /** As CLIENT LIST shows them. */
  get flags(): string {
    return `t${this.isRedirectBroken ? "R" : ""}${this.prefixes.length > 0 ? "B" : ""}`;
  }

  get answeredCount(): number {
    return this.#client.queue.answeredCount;
  }

  /** Call it just before the command is added to the queue. */
  onCommand(command: CommandRecord, words: Words): void {
    const isChosen = this.mode === undefined || (this.mode === "optin") === this.isReversed;
    const mayRead = command.flags.has("readonly") || command.isScript;
    if (this.prefixes.length > 0 || !isChosen || !mayRead) return;
    const { queue, services } = this.#client;
    for (const { key } of keysOf(command, words) ?? [])
      services.trackers.onRead(this, key, queue.acceptedCount + 1);
  }

  /** Like {@link onCommand}, for packed commands. */
  onTransaction(commands: Words): void {
    for (const words of commands.map((packed) => unpack(packed))) {
      const command = RECORDS.get(nameOf(words));
      if (command !== undefined) this.onCommand(command, words);
    }
    this.isReversed = false;
  }

  invalidate(keys: readonly string[] | null, micros?: number): void {
    const client = this.#client;
    const target = this.redirectId === 0 ? client : client.services.clients.get(this.redirectId);
    this.isRedirectBroken = target === undefined;
    if (target === undefined) {
      if (client.protocol === 3) push(client, ["tracking-redir-broken", this.redirectId], micros);
    } else if (target.protocol === 3) push(target, ["invalidate", keys], micros);
    else if (this.redirectId !== 0 && target.isSubscribed)
      push(target, ["message", "__redis__:invalidate", keys], micros);
  }

  close(): void {
    const { output, services } = this.#client;
    services.clients.get(this.redirectId)?.output.destroy();
    output.destroy();
  }
}

function push({ protocol, output, queue }: Party, items: Reply[], micros?: number): void {
  const frame = encodeReply({ type: "push", items }, protocol);
  if (micros === undefined) output.push(frame);
  else queue.addMessage(frame, micros);
}
