// The data that the worker thread starts with, and the notifications that it sends to the application's thread. The
// calls in the other direction are the methods of `WorkerHost`.

import type { Logger } from "../../base/logger.js";
import type { EngineListener } from "../../membership/driver/driver.js";
import type { MessageSide } from "../../membership/driver/message-links.js";
import type { ResolvedOptions } from "../options/options.js";
import type { ChannelHandles } from "./thread-channel.js";

/** The worker's `workerData`. */
export interface WorkerSetup {
  readonly handles: ChannelHandles;
  readonly heartbeats: Int32Array;
  readonly options: Omit<
    ResolvedOptions,
    "logger" | "arbiter" | "health" | "signal" | "seedSources"
  >;
  readonly hasLogger: boolean;
}

/** The one-way notifications that the worker thread sends to the application's thread. */
export interface WorkerNotices
  extends Omit<EngineListener, "onTried" | "onStalled" | "onCoreChanged">,
    Omit<MessageSide, "onDrained" | "drain" | "drainData"> {
  onCoreChanged(neighbours: ReadonlySet<string>): void;
  log(level: keyof Logger, fields: object, message: string, kind: string | undefined): void;
  /** Reports that the network has accepted another `bytes` bytes of the messages queued on this link. */
  onTaken(linkId: number, bytes: number): void;
}
