// What all clients of one agent share, and the type of the commands that the agent answers itself.

import type { Environment } from "../../transport/host/environment.js";
import type { CommandRecord } from "../core/command-records.js";
import type { PrimaryCommand } from "../core/commands/primary-commands.js";
import type { MemoryLimits } from "../core/limits.js";
import type { Reply } from "../core/replies.js";
import type { AgentRoster } from "../services/agent-roster.js";
import type { AgentSettings } from "../services/agent-settings.js";
import type { Channels, SharedFrame } from "../services/channels.js";
import type { ClusterFigures } from "../services/cluster-figures.js";
import type { Figures } from "../services/figures.js";
import type { Monitors } from "../services/monitors.js";
import type { SlowLog } from "../services/slow-log.js";
import type { Trackers } from "../services/trackers.js";
import type { Traffic } from "../services/traffic.js";
import type { QueueServices } from "./command-queue.js";

export type Words = readonly string[];

/** `Client` is a type parameter to avoid an import cycle: client.ts imports this file. */
export interface SharedServices<Client> extends QueueServices {
  readonly environment: Environment;
  readonly figures: Figures;
  readonly traffic: Traffic;
  readonly slowLog: SlowLog;
  readonly monitors: Monitors;
  readonly scripts: { readonly memoryBytes: number };
  readonly clusterFigures: ClusterFigures;
  readonly channels: Channels;
  readonly trackers: Trackers;
  readonly limits: MemoryLimits;
  readonly roster: AgentRoster;
  readonly settings: AgentSettings;
  readonly clients: Map<number, Client>;
  readonly commands: ReadonlyMap<string, CommandOf<Client> | PrimaryCommand>;
  /** The password's bytes. If it is undefined, AUTH accepts any password, because clients may still send an old one. */
  readonly password: string | undefined;
  newClientId(): number;
}

/** Where a client's replies and messages go. */
export interface ClientOutput {
  /** The addresses of the socket's two ends. */
  readonly address: string;
  readonly localAddress: string;
  readonly unsentBytes: number;
  /** Whether so many bytes are unsent that no further command should run. */
  readonly isCongested: boolean;
  /** Whether the client has gone, or the server is closing. A blocked command then stops waiting. */
  readonly isEnding: boolean;
  write(text: string): void;
  /** Sends a message. A subscriber that is too far behind is closed instead. */
  push(frame: string | SharedFrame): void;
  /** Called when the client may accept further requests. */
  onProgress(): void;
  /** Closes after the replies to the accepted commands. */
  quit(): void;
  destroy(): void;
}

export interface CommandOf<Client> extends CommandRecord {
  readonly isAtPrimary: false;
  /** Whether the command runs after the earlier ones have been answered. Only then may it return a promise. */
  readonly waits: (client: Client) => boolean;
  readonly run: (client: Client, args: Words) => Reply | Promise<Reply>;
}
